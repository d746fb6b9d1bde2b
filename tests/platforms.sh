#!/usr/bin/env bash
# Runs this checkout as on Windows (Wine), Linux arm64 (QEMU) and Linux with musl. See docs/internals/testing.md, "Other platforms".
#
#     tests/platforms.sh                              all of these steps:
#     tests/platforms.sh setup [PLATFORM...]          downloads the emulators; the other steps do so when they need one
#     tests/platforms.sh tools [PLATFORM...]          starts the program in each tool package
#     tests/platforms.sh demo [PLATFORM...]           runs the demo
#     tests/platforms.sh chain                        runs one chain on four platforms, and moves the data directories between them
#     tests/platforms.sh vectors                      checks the BLS vectors on arm64
#     tests/platforms.sh tests [PROJECT [OPTION...]]  runs the quick tests under Wine, such as: tests Core -method '*KeyLockTests*'
#
# A PLATFORM is win-x64, linux-arm64 or linux-musl-x64. Needs Debian 12 or later on x64, a git clone, gcc, jq and unzip, but not root.
#
#     CACHE=DIR      holds the emulators, builds and logs; by default ~/.cache/hotstuff/emulators
#     PACKAGES=DIR   has the tool packages to check; by default they are packed from this checkout
#     BASE_PORT=N    the first of the 500 ports of the demo and the chain
set -euo pipefail
CACHE=$(realpath -m "${CACHE:-$HOME/.cache/hotstuff/emulators}")
PACKAGES=${PACKAGES:+$(realpath "$PACKAGES")}
: "${BASE_PORT:=7500}"
EMULATED=(win-x64 linux-arm64 linux-musl-x64)
cd "$(dirname "$0")/.."

# shellcheck source=/dev/null
for part in tests/platforms/*.sh; do source "$part"; done

step() { printf '== %d s: %s\n' "$SECONDS" "$1"; }

fail() {
  printf 'platforms: %s\n' "$1" >&2
  exit 1
}

# on_platforms FUNCTION [PLATFORM...]
on_platforms() {
  local action=$1 platform
  shift
  [ $# -gt 0 ] || set -- "${EMULATED[@]}"
  for platform; do
    [[ " ${EMULATED[*]} " == *" $platform "* ]] || fail "the platform is '$platform'; allowed: ${EMULATED[*]}"
    "$action" "$platform"
  done
}

run_step() {
  case $1 in
    setup) on_platforms set_up "${@:2}" ;;
    tools) on_platforms check_tool "${@:2}" ;;
    demo) on_platforms run_demo "${@:2}" ;;
    chain) run_chain ;;
    vectors) check_vectors ;;
    tests) run_quick_tests "${@:2}" ;;
    *) fail "the step is '$1'; allowed: setup, tools, demo, chain, vectors, tests" ;;
  esac
}

if [ $# -gt 0 ]; then
  run_step "$@"
else
  for name in setup tools demo chain vectors tests; do run_step "$name"; done
fi
step passed
