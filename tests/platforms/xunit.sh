# shellcheck shell=bash
# The steps that run tests. The emulators have no SDK, so xunit's console runner takes the place of dotnet test.

# run_tests PLATFORM PROJECT [OPTION...]: adds the project to failed_projects if a test fails, or if none passes.
run_tests() {
  local platform=$1 name=HotStuff.$2.Tests results=$CACHE/results/$1-$2.xml output kind
  output=$SOURCES/tests/$name/bin/Release/net11.0
  build_as_on "$platform" "tests/$name"
  cp "$CACHE/$platform"/xunit/* "$output"
  for kind in deps runtimeconfig; do cp "$output/$name.$kind.json" "$output/xunit.console.$kind.json"; done
  add_launcher "$platform" "$output/xunit.console"

  step "$name on $platform"
  mkdir -p "$CACHE/results"
  rm -f "$results"
  # The results decide, not the exit code: a replica that a test makes fail sets the exit code of its process to 1.
  env -C "$output" ./xunit.console "$name.dll" -notrait Run=long -nologo -nocolor -xml "$results" "${@:3}" < /dev/null || true
  has_passed "$results" || failed_projects+=("$2")
}

# The runner writes the results last, so a crash leaves none.
has_passed() { grep -q 'result="Pass"' "$1" && ! grep -qE 'result="Fail"| errors="[1-9]' "$1"; }

run_quick_tests() {
  local failed_projects=() project
  if [ $# -gt 0 ]; then
    run_tests win-x64 "$@"
  else
    for project in tests/HotStuff.*.Tests/*.csproj; do run_tests win-x64 "$(basename "$project" | cut -d . -f 2)"; done
  fi
  [ ${#failed_projects[@]} = 0 ] || fail "tests failed under Wine in: ${failed_projects[*]}"
}

# The field arithmetic has its own code for arm64. These classes compare it with integers, RFC 9380 and other implementations.
check_vectors() {
  local failed_projects=() options=() class
  for class in Fields.Fp Curves.Group Hashing.HashToCurve Pairing.Pairing Keys.Signature MultiSignature.MultiSignature; do
    options+=(-class "HotStuff.Curves.Tests.${class}Tests")
  done
  # Without tiers, the tests run the optimized code.
  DOTNET_TieredCompilation=0 run_tests linux-arm64 Core "${options[@]}"
  [ ${#failed_projects[@]} = 0 ] || fail 'the BLS tests failed on arm64'
}
