#!/usr/bin/env bash
# Starts a chain with the last release, then upgrades its replicas to this build and rolls them back, one at a time, as described in
# docs/reference/compatibility.md. A client submits commands throughout. None may be lost or run twice, and all replicas must reach the same
# state. It does that with a new chain, a restored one, and one with unsigned commands. Then it runs service.sh, format.sh and programs.sh.
#
# Usage: tests/released/run.sh, after dotnet build -c Release. Needs curl, jq and the git history, from which it builds the release.
# RELEASED=DIR caches that build for the next run. HOTSTUFF=FILE selects the binary to upgrade to, and BASE_PORT=N the first of 500 ports.
set -euo pipefail
cd "$(dirname "$0")/../.."
fail() { printf 'failed: %s\n' "$1" >&2; exit 1; }
source tests/released/build.sh

new=${HOTSTUFF:-src/HotStuff.Host/bin/Release/net11.0/hotstuff}
[ -x "$new" ] || fail 'the program is not built (dotnet build -c Release)'
port=${BASE_PORT:-23000}
files=$(mktemp -d)
released=${RELEASED:-$files/released}
old=$released/$release/hotstuff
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
  # Fill the blocks, so that the leaders disseminate their commands separately. Both binaries must be able to receive them.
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
  activate "$1" "$next"
}
activate() {
  "$1" epoch approve --yes "$2" --key "$chain/replica-0.key" --key "$chain/replica-1.key" --key "$chain/replica-2.key" < /dev/null
  "$1" epoch submit "$2" --genesis "$chain/genesis.json"
  visit
}

found_new_chain() { "$old" keygen --replicas 4 --base-port "$port" --snapshot-blocks 16 --out "$chain" > /dev/null; }

# No command creates such a chain, so this takes the genesis file and the keys of a stored one.
found_unsigned_chain() {
  mkdir "$chain"
  tar -xzf tests/HotStuff.Program.Tests/Released/Data/format-7/unsigned.tar.gz -C "$chain" --strip-components 1 \
    unsigned/genesis.json unsigned/replica-{0,1,2,3}.key
  jq --argjson port "$port" '.validators[] |= (($port + .index) as $first | . + {opsPort: $first, consensusPort: ($first + 100),
    clientPort: ($first + 200), httpPort: ($first + 300), commandPort: ($first + 400)})' "$chain/genesis.json" > "$chain/moved.json"
  mv "$chain/moved.json" "$chain/genesis.json"
}

found_restored_chain() {
  local genesis=(--genesis "$chain/genesis.json") salvage=$chain/salvage.json restored=()
  found_new_chain
  for i in 0 1 2 3; do start "$i" "$old"; done
  for i in 0 1 2 3; do wait_for "$i"; done
  visit
  "$old" backup "$chain/last.backup" --key "$chain/replica-0.key" "${genesis[@]}"
  for i in 0 1 2 3; do stop "$i"; done
  for i in 0 1 2 3; do
    rm -r "$chain/data-$i"
    "$old" restore "$chain/last.backup" --data "$chain/data-$i" --lost-chain "${genesis[@]}" > /dev/null
    restored+=("$(< "$chain/data-$i/restore.id")")
  done
  "$old" epoch salvage --backup "$chain/last.backup" "${restored[@]/#/--restored=}" "${genesis[@]}" --out "$salvage"
  for i in 0 1 2 3; do
    "$old" epoch approve --yes "$salvage" --key "$chain/replica-$i.key" --restored "${restored[i]}" "${genesis[@]}" < /dev/null
  done
  for i in 0 1 2 3; do "$old" restore --salvage "$salvage" --data "$chain/data-$i" "${genesis[@]}"; done
}

# try new|unsigned|restored
try() {
  chain=$files/$1
  visits=0
  "found_$1_chain"
  for i in 0 1 2 3; do start "$i" "$old"; done
  for i in 0 1 2 3; do wait_for "$i"; done
  visit
  change_epoch "$old" 1 shuffled
  replace_all "$new"
  replace 3 "$new" --empty
  change_epoch "$new" 2 reputation
  replace_all "$old"
  change_epoch "$old" 3 shuffled
  agree
  for i in 0 1 2 3; do stop "$i"; done
  printf 'passed: the %s chain of %s was upgraded and rolled back, with epoch changes in between\n' "$1" "$release"
}

build_release src/HotStuff.Host "$released/$release" "$files"
try new
try restored
# The release must not fall back to plaintext, so that the test fails if the two cannot agree on TLS.
HOTSTUFF__TLS=required try unsigned
RELEASED=$released tests/released/service.sh
RELEASED=$released tests/released/format.sh
tests/released/programs.sh
