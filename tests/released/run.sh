#!/usr/bin/env bash
# Starts a chain with a released commit, then upgrades its replicas to this build and rolls them back, one at a time, as described in
# docs/reference/compatibility.md. A client submits commands throughout. None may be lost or run twice, and all replicas must reach the same state.
#
# Usage: tests/released/run.sh [COMMIT...]. Without arguments, it tries every release, and then runs service.sh, format.sh and programs.sh.
#
# Builds those commits from the git history. RELEASED=DIR caches the builds for the next run. HOTSTUFF=FILE selects the binary to upgrade to,
# and BASE_PORT=N sets the first of the 500 ports.
set -euo pipefail
cd "$(dirname "$0")/../.."
fail() { printf 'failed: %s\n' "$1" >&2; exit 1; }
source tests/released/build.sh

new=${HOTSTUFF:-src/HotStuff.Host/bin/Release/net10.0/hotstuff}
[ -x "$new" ] || fail 'the program is not built (dotnet build -c Release)'
port=${BASE_PORT:-23000}
files=$(mktemp -d)
released=${RELEASED:-$files/released}
pids=()
cleanup() {
  kill "${pids[@]}" || true
  wait
  rm -rf "$files"
}
trap 'cleanup 2> /dev/null' EXIT

start() {
  "$2" node --genesis "$chain/genesis.json" --key "$chain/replica-$1.key" --data "$chain/data-$1" >> "$chain/replica-$1.log" 2>&1 &
  pids[$1]=$!
}
stop() {
  kill "${pids[$1]}"
  wait "${pids[$1]}" || fail "replica $1 did not stop cleanly"
  unset "pids[$1]"
}
is_ready() { curl -fs "http://127.0.0.1:$((port + 300 + $1))/readyz" > /dev/null; }
wait_for() {
  local end=$((SECONDS + 60))
  until is_ready "$1"; do
    [ "$SECONDS" -lt "$end" ] || { tail -n 20 "$chain/replica-$1.log" >&2; fail "replica $1 is not ready"; }
    # A replica that restarts without its data waits for new views, and an idle cluster starts none.
    "$new" kv put waiting "$SECONDS" --genesis "$chain/genesis.json" > /dev/null 2>&1 || true
  done
}
# The old and the new client each increment a counter, and must see the other's increments.
visit() {
  for program in "$old" "$new"; do
    visits=$((visits + 1))
    [ "$("$program" kv incr visits --genesis "$chain/genesis.json")" = "$visits" ] || fail "the counter is not $visits"
  done
}
executed_by() {
  curl -fs "http://127.0.0.1:$((port + 300 + $1))/metrics" | awk '/^hotstuff_commands_total/ { sum += $2 } END { printf "%d", sum }'
}
start_load() {
  "$new" bench --check --duration 5s --warmup 0 --outstanding 8 --genesis "$chain/genesis.json" > "$chain/load.log" 2>&1 &
  pids[4]=$!
}
finish_load() {
  wait "${pids[4]}" || { cat "$chain/load.log"; fail "the client got wrong responses or none while replica $1 changed its binary"; }
  unset 'pids[4]'
}
# Restarts a replica with another binary, while a client checks the responses to its commands. --empty also deletes the replica's data.
replace() {
  local end=$((SECONDS + 120)) idle
  idle=$(executed_by "$1")
  start_load
  # A replica stops faster than the client connects.
  until [ "$(executed_by "$1")" -gt $((idle + 16)) ]; do
    [ "$SECONDS" -lt "$end" ] || { cat "$chain/load.log"; fail "the load does not reach replica $1"; }
    sleep 0.1
  done
  stop "$1"
  [ "${3:-}" != --empty ] || rm -r "$chain/data-$1"
  start "$1" "$2"
  finish_load "$1"
  until is_ready "$1"; do
    [ "$SECONDS" -lt "$end" ] || { tail -n 20 "$chain/replica-$1.log" >&2; fail "replica $1 is not ready"; }
    start_load
    finish_load "$1"
  done
  # Fill the blocks, so that this build disseminates their commands separately. The old binaries must still receive complete blocks.
  "$new" bench --payload 1024 --duration 1s --warmup 0 --genesis "$chain/genesis.json" > "$chain/load.log" 2>&1 || {
    cat "$chain/load.log"
    fail "full blocks failed after replica $1 changed its binary"
  }
  visit
}
replace_all() {
  for i in 0 1 2 3; do replace "$i" "$1"; done
  agree
}
digests() {
  for i in 0 1 2 3; do
    "$new" pbm --json "127.0.0.1:$((port + 400 + i))" hotstuff status --digest | grep stateDigest || echo "none of replica $i"
  done
}
agree() {
  local end=$((SECONDS + 60)) states
  while states=$(digests 2> /dev/null | sort -u); [ "$(wc -l <<< "$states")" != 1 ]; do
    [ "$SECONDS" -lt "$end" ] || fail "the replicas have no common state:"$'\n'"$states"
    sleep 1
  done
}
change_epoch() {
  local next=$chain/epoch-$2.json
  "$1" epoch draft --leaders "$3" --genesis "$chain/genesis.json" --out "$next"
  local yes=()
  # The first releases neither ask nor have this option.
  [[ $("$1" epoch approve --help) != *--yes* ]] || yes=(--yes)
  "$1" epoch approve "${yes[@]}" "$next" --key "$chain/replica-0.key" --key "$chain/replica-1.key" --key "$chain/replica-2.key" < /dev/null
  "$1" epoch submit "$next" --genesis "$chain/genesis.json"
  visit
}

begin() {
  build_release "$1" src/HotStuff.Host "$released/$1" "$files"
  old=$released/$1/hotstuff
  chain=$files/chain-$1
  visits=0
  "$old" keygen --replicas 4 --base-port "$port" --snapshot-blocks 16 --out "$chain" > /dev/null
  for i in 0 1 2 3; do start "$i" "$old"; done
  for i in 0 1 2 3; do wait_for "$i"; done
  visit
}
end() {
  agree
  for i in 0 1 2 3; do stop "$i"; done
  printf 'passed: %s\n' "$1"
}

try_first_release() {
  begin 3908e13
  replace_all "$new"
  replace 3 "$new" --empty
  replace 3 "$old" --empty
  replace_all "$old"
  replace_all "$new"
  change_epoch "$new" 1 shuffled
  stop 3
  if "$old" node --genesis "$chain/genesis.json" --key "$chain/replica-3.key" --data "$chain/data-3" > "$chain/refusal" 2>&1; then
    fail '3908e13 does not support epochs, but started on the data of a later epoch'
  fi
  grep -q 'has format 2' "$chain/refusal" || { cat "$chain/refusal"; fail '3908e13 does not report that the data has a later format'; }
  start 3 "$new"
  wait_for 3
  end '3908e13 was upgraded, rolled back and upgraded again, and changed its epoch'
}

try_release() {
  begin "$1"
  change_epoch "$old" 1 shuffled
  replace_all "$new"
  replace 3 "$new" --empty
  change_epoch "$new" 2 reputation
  replace_all "$old"
  change_epoch "$old" 3 shuffled
  end "$1 was upgraded and rolled back, with epoch changes in between"
}

commits=("$@")
[ $# -gt 0 ] || commits=(3908e13 beb443a c5f6b398 db3ea218 0b7eaef7 30dda76e 34d047e4)
for commit in "${commits[@]}"; do
  if [[ $commit == 3908e13* ]]; then try_first_release; else try_release "$commit"; fi
done

if [ $# -eq 0 ]; then
  RELEASED=$released tests/released/service.sh
  RELEASED=$released tests/released/format.sh
  tests/released/programs.sh
fi
