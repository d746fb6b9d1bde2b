#!/bin/bash
# Tests the Compose file with real containers. It starts the cluster, then kills, disconnects, pauses and stops seeds and replicas under
# load, and checks that the cluster behaves as docs/start/compose.md describes.
#   docker/try.sh                      with Docker
#   ENGINE=podman COMPOSE=podman-compose docker/try.sh
# Without a container engine, it prints a message and exits with 0. At the end it removes the containers and volumes that it created.
set -uo pipefail
cd "$(dirname "$0")"
engine=${ENGINE:-docker}
compose=${COMPOSE:-$engine compose}
project=hotstuff
log=$(mktemp)
failures=0

command -v "${engine%% *}" > /dev/null && $engine info > /dev/null 2>&1 || { echo "skipped: no container engine ($engine) on this machine"; exit 0; }

say() { printf '\n== %s\n' "$*"; }
holds() { if "${@:2}"; then echo "   holds: $1"; else echo "   FAILS: $1"; failures=$((failures + 1)); fi; }
# Waits at most a minute for a condition.
within() { for _ in $(seq 60); do "$@" > /dev/null 2>&1 && return 0; sleep 1; done; return 1; }
container() { $engine ps -a --format '{{.Names}}' | grep -E "^${project}[-_]$1([-_]1)?$"; }
inside() { $engine exec "$(container "$1")" "${@:2}"; }
healthy() { inside "$1" healthcheck; }
kv() { $compose -p $project run --rm -T operator kv "$@" --dir /keys; }
put() { kv put "$1" "$2"; }
get() { kv get "$1" --read linearizable | grep -q "$2"; }
# No pipe here: the command exits with 1 if the key has no value, which would fail the pipeline.
has_no_value() { [[ $(kv get "$1" 2>&1) == *"no value"* ]]; }
# The number of executed commands according to replica-0, which this script never disturbs.
commands() { inside replica-0 pbm hotstuff status --json | grep -io '"commands_\?executed": *[0-9]*' | grep -o '[0-9]*$'; }
makes_progress() { local before after; before=$(commands) && sleep 5 && after=$(commands) && [ "$after" -gt "$before" ]; }
members() { inside "$1" pbm cluster show | grep -c "| $2 |"; }
height() { inside "$1" pbm hotstuff status --json | grep -io '"executed_\?height": *[0-9]*' | grep -o '[0-9]*$'; }
caught_up() { local a b; a=$(height replica-0) && b=$(height "$1") && [ $((a - b)) -le 2 ]; }
reads() { inside replica-0 bash -c "exec 3<>/dev/tcp/$1/8080; printf 'GET $2 HTTP/1.0\r\nHost: $1\r\n$3\r\n' >&3; head -1 <&3" | grep -o ' [0-9][0-9][0-9] ' | tr -d ' '; }
answers() { [ "$(reads "$1" "$2" "${4:-}")" = "$3" ]; }
# One replica's token is useless at another.
refuses_commands() { [[ $(inside replica-0 pbm replica-1:9110 --token-file /keys/commands.token cluster show 2>&1) == *"token is missing or wrong"* ]]; }
shows() { local shown; shown=$(inside "$1" pbm cluster show) && grep -q "$2" <<< "$shown"; }
lacks() { local shown; shown=$(inside "$1" pbm cluster show) && ! grep -q "$2" <<< "$shown"; }
stays_down() { sleep 5; [ "$($engine inspect -f '{{.State.Status}}' "$(container "$1")")" = exited ]; }
volumes() { $engine volume ls --format '{{.Name}}' | grep -cE "^${project}_($1)$"; }
all_members() { [ "$(members replica-1 up)" -eq 6 ] && lacks replica-1 unreachable; }

# Select by name: Podman cannot filter containers by an image that has no registry.
remove_load() { $engine ps -a --format '{{.Names}}' | grep -E "^${project}[-_]client" | xargs -r $engine rm -f > /dev/null 2>&1; }
cleanup() { $engine rm -f "${project}-reader" > /dev/null 2>&1; remove_load; COMPOSE_PROFILES=replacement $compose -p $project down -v > /dev/null 2>&1; rm -f "$log"; }
trap cleanup EXIT

say "two seeds and four replicas form a cluster"
$compose -p $project up -d ${BUILD:---build} > "$log" 2>&1 || { tail -20 "$log"; exit 1; }
for i in 0 1 2 3; do holds "replica-$i is healthy" within healthy replica-$i; done
[ "$failures" -eq 0 ] || { tail -20 "$log"; exit 1; }
holds "pbm cluster show has six members" within all_members
inside replica-1 pbm cluster show
holds "a seed accepts operator commands too" shows seed-1 "Count: 6 nodes"
holds "a replica has only its own key" [ "$(inside replica-1 sh -c 'echo /keys/*.key')" = /keys/replica-1.key ]
holds "a command is executed" put colour green
holds "its value can be read" get colour green

say "a remote caller without the token can read only the health checks"
token=$(inside replica-0 cat /keys/http.token)
holds "the health check is readable" answers replica-1 /healthz 200
holds "the metrics are denied" answers replica-1 /metrics 401
holds "the live page is denied" answers replica-1 / 401
holds "the metrics are readable with the token" answers replica-1 /metrics 200 "Authorization: Bearer $token\r\n"
holds "a replica cannot send operator commands to another" refuses_commands

say "under load a seed is killed, and comes back"
$compose -p $project run -d client bench --genesis /keys/genesis.json --client-key /keys/client.key --grant /keys/client.grant \
  --rate 200 --duration 3000s --warmup 1s > "$log" 2>&1 || tail -20 "$log"
$engine kill "$(container seed-1)" > /dev/null
holds "commands are still executed" makes_progress
holds "the seed is shown as unreachable" within shows replica-1 "seed-1.*unreachable"
$engine start "$(container seed-1)" > /dev/null
holds "the seed comes back" within all_members

say "a replica is killed, and comes back"
$engine kill "$(container replica-2)" > /dev/null
holds "commands are still executed" makes_progress
$engine start "$(container replica-2)" > /dev/null
holds "it catches up" within caught_up replica-2

say "a replica is killed by an operator command, and started again"
holds "pbm succeeds" $compose -p $project run --rm -T pbm --replica 1 hotstuff kill
holds "the replica stays down" stays_down replica-1
$engine start "$(container replica-1)" > /dev/null
holds "it catches up" within caught_up replica-1

say "a replica is disconnected, and comes back"
network=$($engine network ls --format '{{.Name}}' | grep "^${project}" | head -1)
$engine network disconnect "$network" "$(container replica-3)"
holds "commands are still executed" makes_progress
$engine network connect --alias replica-3 "$network" "$(container replica-3)"
holds "it catches up" within caught_up replica-3

say "a replica is frozen, and comes back"
$engine pause "$(container replica-1)" > /dev/null
holds "commands are still executed" makes_progress
$engine unpause "$(container replica-1)" > /dev/null
holds "it catches up" within caught_up replica-1
holds "all are members again" within all_members

say "a replica is stopped, and leaves the management cluster cleanly"
$engine stop -t 15 "$(container replica-2)" > /dev/null
holds "it exited with 0" [ "$($engine inspect -f '{{.State.ExitCode}}' "$(container replica-2)")" = 0 ]
holds "it is no longer a member" within lacks replica-1 replica-2
holds "commands are still executed" makes_progress
holds "the first value is still readable" get colour green

say "a replica is replaced by one with keys of its own"
$engine start "$(container replica-2)" > /dev/null
holds "it catches up" within caught_up replica-2
epoch() { $compose -p $project run --rm -T operator epoch "$@"; }
epoch draft --genesis /keys/genesis.json --replace 3 --hosts replica-4 --out /keys/next.json
epoch approve --yes /keys/next.json --genesis /keys/genesis.json --key /key-0/replica-0.key --key /key-1/replica-1.key --key /key-2/replica-2.key
$compose -p $project run --rm -T keys > "$log" 2>&1 || tail -20 "$log"
$compose -p $project up -d --no-build replica-4 > "$log" 2>&1 || tail -20 "$log"
holds "the new replica catches up, and the next epoch begins" epoch submit /keys/next.json --genesis /keys/genesis.json
may_go() { grep -q "r3 may be switched off" <<< "$(epoch status --genesis /keys/genesis.json)"; }
holds "the old replica may be switched off" within may_go
# An operator would set these in the file .env.
export COMPOSE_PROFILES=replacement REPLICA_3=0
$compose -p $project up -d --no-build > "$log" 2>&1 || tail -20 "$log"
replicas() { $engine ps --format '{{.Names}}' | grep -oE 'replica[-_][0-9]' | tr _ - | sort | tr '\n' ' '; }
present() { [ "$(replicas)" = "replica-0 replica-1 replica-2 replica-4 " ]; }
holds "all replicas run except the old one" present
holds "commands are still executed" makes_progress
remove_load
$compose -p $project down > "$log" 2>&1
$compose -p $project up -d --no-build > "$log" 2>&1 || tail -20 "$log"
holds "the same replicas run after a restart of the cluster" present
holds "the first value is still readable" within get colour green

say "keys and data are removed together, even while a monitoring container is running"
# Stands in for Prometheus, which belongs to a profile, so it keeps running and keeps its volume in use.
access=$($engine volume ls --format '{{.Name}}' | grep "^${project}_access$")
$engine run -d --name "${project}-reader" --entrypoint sleep -v "$access:/keys:ro" hotstuff 600 > /dev/null
$compose -p $project down -v > "$log" 2>&1
unset COMPOSE_PROFILES REPLICA_3
holds "neither keys nor data are left" [ "$(volumes 'keys|key-[0-4]|data-[0-4]')" -eq 0 ]
$compose -p $project up -d > "$log" 2>&1
holds "a new cluster forms" within healthy replica-0
holds "it accepts commands" within put shape round
holds "it has no data of the old cluster" has_no_value colour
$engine rm -f "${project}-reader" > /dev/null 2>&1

printf '\n%d checks failed\n' "$failures"
[ "$failures" -eq 0 ]
