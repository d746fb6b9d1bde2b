#!/usr/bin/env bash
# Builds the samples of a release, by default the last, against this build's packages, and runs that release's own tests of its samples
# and of the Akka.Persistence plugin. Only the tests in differences.txt may fail.
#
# Usage: tests/released/programs.sh [COMMIT...], after dotnet build -c Release. TEST_PACKAGES=DIR supplies the packages, whose version must
# be 0.0.N, and FILTER selects tests as for dotnet test.
set -euo pipefail
cd "$(dirname "$0")/../.."
fail() { printf 'failed: %s\n' "$1" >&2; exit 1; }

[ $# -gt 0 ] || set -- 34d047e4
export DOTNET_CLI_UI_LANGUAGE=en NO_COLOR=1
tool=src/HotStuff.Host/bin
[ -x "$tool/Release/net10.0/hotstuff" ] || fail 'the program is not built (dotnet build -c Release)'
files=$(mktemp -d)
trap 'rm -rf "$files"' EXIT
quietly() { "$@" > "$files/log" 2>&1 || fail "$*: $(tail -n 30 "$files/log")"; }

packages=$(realpath -m "${TEST_PACKAGES:-$files/packages}")
# No cache has packages with this version.
[ -n "${TEST_PACKAGES:-}" ] || quietly dotnet pack -p:Version="0.0.$(date +%s)" -c Release --no-build -o "$packages"
version=$(basename "$packages"/HotStuff.Hosting.0.0.*.nupkg .nupkg)
version=${version#HotStuff.Hosting.}
cat > "$files/nuget.config" << EOF
<configuration>
  <packageSources><add key="hotstuff" value="$packages" /></packageSources>
  <fallbackPackageFolders><add key="machine" value="${NUGET_PACKAGES:-$HOME/.nuget/packages}" /></fallbackPackageFolders>
</configuration>
EOF
export NUGET_PACKAGES=$files/unpacked

# Replaces the release's libraries and tool by those of this build. The packages bring the analyzers and the build settings.
check_out() {
  local source=$files/$1 plugin=$files/$1/tests/HotStuff.Persistence.Tests
  mkdir "$source"
  git archive "$1" | tar -x -C "$source" || fail "the history lacks the commit $1 (git fetch --unshallow)"
  # The templates include the runtime settings.
  find "$source/src" -type f ! -path '*/HotStuff.Host/RuntimeSettings.*' -delete
  ln -s "$PWD/$tool" "$source/$tool"
  sed -i -E -e '/src\/HotStuff\.(Host|Analyzers|Cluster\/buildTransitive)\//d' \
    -e "s|<ProjectReference Include=\"[./]*src/[^\"]*(HotStuff\.\w+)\.csproj\"|<PackageReference Include=\"\1\" VersionOverride=\"$version\"|" \
    "$source"/{samples,tests}/*/*.csproj "$source"/samples/Directory.Build.*
  # Two tests call internal methods of the plugin that have changed.
  find "$source/tests" \( -name ClusterTests.cs -o -name GrantTests.cs \) -exec sed -i -E \
    -e 's/StoreClient\.Of\(SystemOf\(survivor\)\)\.Request\((EventOperation\.Lease), /new WireWriter().Number((long)\1).Text("bank").Text(/' \
    -e 's/(StoreClient\.Of\(system\))\.Validate\(\)/_ = \1.Client/' {} +
  [ -d "$plugin" ] || return 0
  # These tests use the plugin's internals, which it shows to another assembly name. One internal property was renamed.
  sed -i 's|</Project>|<PropertyGroup><AssemblyName>HotStuff.PublicApi.Tests</AssemblyName></PropertyGroup>&|' "$plugin"/*.csproj
  find "$plugin" -name '*.cs' -exec sed -i 's/, HotStuff\.Persistence\.Tests"/, HotStuff.PublicApi.Tests"/g; s/LeaseClock/Clock/' {} +
}

# run_tests COMMIT PROJECT
run_tests() {
  local log=$files/tests unexpected
  # Without a filter, the long tests would be skipped.
  dotnet test -c Release --no-build "$2" --filter "${FILTER:-FullyQualifiedName~.}" > "$log" 2>&1 || true
  unexpected=$(sed -nE "s/^  Failed [A-Za-z.]*\.(\w+Tests\.\w+).*/$1 \1/p" "$log" | grep -vxFf tests/released/differences.txt || true)
  if [ -n "$unexpected" ] || grep -qi 'run.* aborted' "$log" || ! grep -E '^(Passed|Failed)! ' "$log"; then
    cat "$log"
    printf 'failed: %s of %s\n%s\n' "$(basename "$2")" "$1" "$unexpected" >&2
    status=1
  else
    printf 'passed: %s of %s, apart from the listed differences\n' "$(basename "$2")" "$1"
  fi
}

projects=()
for commit in "$@"; do
  check_out "$commit"
  for project in "$commit"/tests/HotStuff.{Samples,Persistence,PublicApi}.Tests; do
    [ -d "$files/$project" ] || continue
    quietly dotnet build -c Release -p:RunAnalyzersDuringBuild=false "$files/$project"
    projects+=("$project")
  done
done
echo 'passed: the released programs compile'

status=0
for project in "${projects[@]}"; do
  run_tests "${project%%/*}" "$files/$project"
done
exit "$status"
