#!/usr/bin/env bash
# Keeps one chain of the settlement ledger for ten years, on real processes, and checks it against books that are kept outside it.
# See docs/internals/testing.md, "Ten years of one chain".
#
#     tests/lifetime.sh SEED                     the seed orders the events
#     tests/lifetime.sh --short                  a few events, for CI
#     tests/lifetime.sh --events 'LIST' [SEED]   these events, such as 'year key:alpha restore'; plan.sh has their names
#     tests/lifetime.sh --steady MINUTES         no events but steady load, and a verdict whether the use of resources is flat
#
# Needs Linux, root, the git history, a Release build, curl, jq, faketime and Node.js 26; for --steady also gnuplot. It creates no accounts:
# the owners' users are only numbers.
#
#     WORK=DIR       keeps all files in this new folder outside /home and /tmp, whose parents every user must be able to enter
#     RELEASED=DIR   caches the build of the release that founds the chain
#     PROGRAMS=DIR   caches this build's packages and programs; empty it after a change
#     TEST_PACKAGES=DIR  has this build's packages, with a new version 0.0.N, so that they are not packed again
#     BASE_PORT=N    the first of the 500 ports, which each machine opens on its own address 127.0.N.M
set -euo pipefail
cd "$(dirname "$0")/.."
repository=$PWD
parts=$repository/tests/lifetime

# shellcheck source=/dev/null
for part in "$parts"/*.sh tests/released/build.sh; do source "$part"; done
# Version 0.6.0 is the last that founds a chain in typed format 2. It never runs beside this build. .ci/run names this commit too.
# shellcheck disable=SC2034
release=34d047e4

seed=1
case ${1:-} in
  --short) plan_short_life ;;
  --events) read -ra events <<< "${2:?the list of events is missing}" && seed=${3:-1} ;;
  --steady) minutes=${2:?the number of minutes is missing} events=() && drop_traits && : "${WORK:?must name a folder for the results}" ;;
  '' | *[!0-9]*) fail 'usage: tests/lifetime.sh SEED | --short | --events LIST [SEED] | --steady MINUTES' ;;
  *) seed=$1 && plan_life "$seed" ;;
esac
check_plan
[ "$(id -u)" = 0 ] || fail 'only root can act as several Unix users'

# The hosts file, and the small file systems that fill up, exist only in this script's own mount namespace.
if [ -z "${HAS_OWN_MOUNTS:-}" ]; then
  HAS_OWN_MOUNTS=1 exec unshare --mount "$repository/tests/lifetime.sh" "$@"
fi

open_work_folder
seed_dice "$seed"
step "install the programs for: ${events[*]:-steady load}"
install_programs
mount_hosts_file
found_chain
if [ -n "${minutes:-}" ]; then
  run_steadily "$minutes"
  exit
fi

begin_business
upgrade
for event in "${events[@]}"; do
  run_event "$event"
done
close_books
