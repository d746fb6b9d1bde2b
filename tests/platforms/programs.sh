# shellcheck shell=bash
# The steps that run the program on one platform at a time.

check_tool() {
  local platform=$1 folder=$CACHE/tools/$1 program
  set_up "$platform"
  if [ -z "$PACKAGES" ]; then
    PACKAGES=$CACHE/packages
    rm -rf "$PACKAGES"
    sdk pack src/HotStuff.Host -o "$PACKAGES"
  fi

  step "the tool package for $platform"
  rm -rf "$folder"
  mkdir -p "$folder"
  unzip -q "$PACKAGES/hotstuff.$platform".*.nupkg -d "$folder"
  program=$(find "$folder" -name hotstuff.dll)
  program=${program%.dll}
  add_launcher "$platform" "$program"
  "$program" --version
  # This command also loads a native library.
  quietly env -C "$folder" "$program" keygen --out keys
}

run_demo() {
  local platform=$1 options=()
  publish_program "$platform"
  step "the demo on $platform"
  # QEMU is too slow for the default number of commands and the default view timeout.
  [ "$platform" != linux-arm64 ] || options=(--requests 600 --timeout 5000ms)
  "$CACHE/programs/$platform/hotstuff" demo --base-port "$BASE_PORT" "${options[@]}" < /dev/null
}
