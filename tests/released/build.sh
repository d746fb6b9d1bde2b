# shellcheck shell=bash
# Builds the programs of the last release from the git history. The caller defines fail.

# Version 0.7.0.
release=f1de73c0

# check_out FOLDER
check_out() {
  mkdir -p "$1"
  git archive "$release" | tar -x -C "$1" || fail "the history lacks the commit $release (git fetch --unshallow)"
  # It may ask for an earlier SDK, and a later one builds it too.
  rm "$1/global.json"
}

# build_release PROJECT FOLDER SCRATCH: does nothing if FOLDER exists. To save time, leaves out the test tools and precompilation.
# The program brings the release's own runtime, so that a chain that upgrades really mixes the runtimes if they differ.
build_release() {
  local project=$1 folder=$2 source=$3/source-$release
  [ ! -d "$folder" ] || return 0
  printf 'building %s of %s\n' "$project" "$release"
  [ -d "$source" ] || check_out "$source"
  (cd "$source" && dotnet publish "$project" -c Release -o built --use-current-runtime --self-contained \
    -p:RunAnalyzersDuringBuild=false -p:PublishReadyToRun=false -p:Laboratory=false) > "$source.log" || {
    cat "$source.log"
    fail "$release does not build"
  }
  mkdir -p "$(dirname "$folder")"
  # A move between file systems is not atomic, and an interrupted one must not count as a build.
  mv "$source/built" "$folder.$$"
  mv "$folder.$$" "$folder"
}
