# shellcheck shell=bash
# Builds for other platforms. They happen in a copy of the checkout, so that the checkout's own build stays usable.

SOURCES=$CACHE/sources

# Shows a command's output only if the command fails.
quietly() {
  local output
  output=$("$@" 2>&1) || fail "$* failed:"$'\n'"$output"
}

# Keeps the build output and the files' times, so that builds are incremental.
copy_sources() {
  [ -z "${has_sources:-}" ] || return 0
  mkdir -p "$SOURCES"
  find "$SOURCES" \( -name bin -o -name obj \) -prune -o -type f -exec rm {} +
  git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$SOURCES"
  has_sources=true
}

# sdk COMMAND PROJECT [OPTION...]
sdk() {
  copy_sources
  step "dotnet $1 $2"
  quietly env -C "$SOURCES" dotnet "$@" -c Release
}

# build_as_on PLATFORM PROJECT: the output has the native libraries and app hosts that a build on that platform would have.
build_as_on() {
  set_up "$1"
  # With PublishReadyToRun, the restore would fetch that platform's compiler.
  sdk build "$2" -p:NETCoreSdkPortableRuntimeIdentifier="$1" -p:DefaultAppHostRuntimeIdentifier="$1" -p:PublishReadyToRun=false \
    -p:CustomAfterMicrosoftCommonTargets="$SOURCES/tests/platforms/xunit/Emulated.targets"
}

# Publishes the program as $CACHE/programs/PLATFORM/hotstuff.
publish_program() {
  local platform=$1 folder=$CACHE/programs/$1
  rm -rf "$folder"
  sdk publish src/HotStuff.Host -r "$platform" -o "$folder"
  if [ "$platform" != linux-x64 ]; then
    set_up "$platform"
    add_launcher "$platform" "$folder/hotstuff"
  fi
}
