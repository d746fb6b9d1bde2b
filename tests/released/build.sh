# shellcheck shell=bash
# Builds programs of released commits from the git history. The caller defines fail.

# build_release COMMIT PROJECT FOLDER SCRATCH: does nothing if FOLDER exists. To save time, leaves out the test tools and precompilation.
build_release() {
  local commit=$1 project=$2 folder=$3 source=$4/source-$1
  [ ! -d "$folder" ] || return 0
  printf 'building %s of %s\n' "$project" "$commit"
  if [ ! -d "$source" ]; then
    mkdir -p "$source"
    git archive "$commit" | tar -x -C "$source" || fail "the history lacks the commit $commit (git fetch --unshallow)"
  fi
  (cd "$source" && dotnet publish "$project" -c Release -o built \
    -p:RunAnalyzersDuringBuild=false -p:PublishReadyToRun=false -p:Laboratory=false) > "$source.log" || {
    cat "$source.log"
    fail "$commit does not build"
  }
  mkdir -p "$(dirname "$folder")"
  # A move between file systems is not atomic, and an interrupted one must not count as a build.
  mv "$source/built" "$folder.$$"
  mv "$folder.$$" "$folder"
}
