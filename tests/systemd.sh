#!/usr/bin/env bash
# Runs one of the checks in tests/systemd under a real systemd. See docs/internals/testing.md, "systemd services".
#
# Usage: tests/systemd.sh [deployment|restarts|upgrade]
#
# Needs Debian, root, a Release build, debootstrap, systemd-container, curl, openssl, iproute2, procps and jq.
# After a failure, it keeps its files and logs.
#
#     CACHE=DIR      holds the Debian system that the first run downloads; by default ~/.cache/hotstuff/systemd
#     PACKAGES=DIR   has the packages to deploy; by default they are packed from this checkout
#     RELEASED_PACKAGES=DIR   for "upgrade": has the packages of the last release; by default they are packed from the git history
#     PROVISIONER=FILE   for "restarts": the hotstuff of an earlier release, which then writes the machine's files
set -euo pipefail
CACHE=$(realpath -m "${CACHE:-$HOME/.cache/hotstuff/systemd}")
PACKAGES=${PACKAGES:+$(realpath "$PACKAGES")}
RELEASED_PACKAGES=${RELEASED_PACKAGES:+$(realpath "$RELEASED_PACKAGES")}
cd "$(dirname "$0")/.."
repository=$PWD check=${1:-deployment}
# shellcheck source=/dev/null
source tests/systemd/machine.sh
# shellcheck source=/dev/null
source tests/released/build.sh
umask 022

step() { echo "$SECONDS s: $*"; }
fail() { echo "$*" >&2 && exit 1; }

# prepare_release FOLDER: the last release's manual and packages.
prepare_release() {
  check_out "$1"
  if [ -n "$RELEASED_PACKAGES" ]; then
    ln -s "$RELEASED_PACKAGES" "$1/packages"
  else
    env -C "$1" dotnet pack -c Release -v quiet -p:OnlyThisPlatform=true -p:RunAnalyzersDuringBuild=false -o packages
  fi
}

# All processes, mounts and network devices end with the namespaces.
if [ $$ != 1 ] || [ -z "${SYSTEMD_FOLDER:-}" ]; then
  [[ $check =~ ^(deployment|restarts|upgrade)$ ]] || fail "there is no check named $check"
  [ "$(id -u)" = 0 ] || fail 'run this script as root'
  hash dotnet debootstrap systemd-nspawn curl openssl ip pgrep jq || fail "install the packages that this script's header lists"
  download_debian
  folder=$(mktemp -d)
  if [ -n "$PACKAGES" ]; then
    ln -s "$PACKAGES" "$folder/packages"
  elif [ "$check" != restarts ]; then
    dotnet pack -c Release -v quiet -o "$folder/packages"
  fi
  [ "$check" != upgrade ] || prepare_release "$folder/released"
  CACHE=$CACHE PACKAGES='' RELEASED_PACKAGES='' SYSTEMD_FOLDER=$folder \
    unshare --net --pid --kill-child --mount-proc "$repository/tests/systemd.sh" "$@"
  rm -rf "$folder"
  exit
fi

work=$SYSTEMD_FOLDER
export no_proxy='*'
cd "$work"
mkdir logs
trap 'finish $?' EXIT
trap 'exit 1' INT TERM

finish() {
  as_root journalctl -u 'hotstuff*' > logs/journal 2>&1 || true
  power_off
  [ "$1" = 0 ] || { tail -n 12 logs/*; echo "FAILED: the files are in $work"; } >&2
}

try() { as_user "set -e; cd ${2:-alpha}; $1" > logs/alpha 2>&1; }
run() { try "$@" || fail "exit code $?: $1"; }
expect() { grep -qF "$1" logs/alpha || fail "the output lacks: $1"; }
has_logged() { as_root journalctl -b -u hotstuff --grep "$1" > /dev/null; }
is_healthy() { try 'hotstuff status' && grep -q '^Healthy' logs/alpha; }

eventually() {
  local end=$((SECONDS + 180))
  until "$@"; do
    [ $SECONDS -lt $end ] || fail "timed out: $*"
    sleep 1
  done
}

# check_services PROPERTY=VALUE...
check_services() {
  local unit expected actual
  for unit in hotstuff hotstuff-signer; do
    for expected; do
      actual=$(as_root systemctl show $unit -p "${expected%=*}")
      [ "$actual" = "$expected" ] || fail "$unit has $actual instead of $expected"
    done
  done
}

step 'prepare the machine'
create_machine
boot
# shellcheck source=/dev/null
source "$repository/tests/systemd/$check.sh"
