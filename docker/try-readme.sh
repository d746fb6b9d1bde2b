#!/bin/bash
# Runs the README's lines for Docker Compose and pbm as they are written, and checks their output. It needs a container engine.
# The cluster has a project name of its own, so removing it at the end leaves the volumes of your own cluster alone.
set -euo pipefail
cd "$(dirname "$0")/.."
export COMPOSE_PROJECT_NAME=hotstuff-readme
compose() { docker compose -f docker/docker-compose.yml "$@"; }
check() { if "${@:2}"; then echo "holds: $1"; else echo "FAILS: $1"; exit 1; fi; }
# The value of a field of "pbm hotstuff view".
before() { awk -v field="$1" '$1 == field && NF == 2 { print $2; exit }' "$output"; }
# The same from a replica that is still running.
after() { pbm --replica "$survivor" hotstuff view | awk -v field="$1" '$1 == field { print $2 }'; }
pbm() { compose run --rm -T pbm "$@" < /dev/null; }
shows() { for _ in $(seq 10); do grep -q "$1" <<< "$(pbm seed-1:9110 cluster show)" && return; sleep 2; done; false; }
exited() { compose ps --services --status exited | grep -E 'replica|seed' | sort | xargs; }

output=$(mktemp)
trap 'rm -f "$output"; compose down -v' EXIT

# The shell reads the lines from standard input, as when they are pasted, so a command that consumes later lines fails the checks.
# The last command, status, exits with 1 because a replica is down.
tr -d '\r' < README.md |
  awk '/^## / { section = /Docker Compose/ } /^```/ { code = /sh$/; next } section && code' |
  bash -ev 2>&1 | tee "$output" || true

check "two seeds and four replicas were up" [ "$(grep -c '| up | reachable' "$output")" -eq 6 ]
check "all lines ran, and status reported the dead replica" grep -q '1 of 4 replicas do not answer' "$output"
leader=$(before leader | tr -d r)
survivor=$(((leader + 1) % 4))
check "the view is later" [ "$(after view)" -gt "$(before view)" ]
check "a quorum timed out" [ "$(after timeouts)" -gt "$(before timeouts)" ]
check "pbm kills a seed" pbm seed-2:9110 hotstuff kill
check "the others executed the command" compose run --rm -T operator kv get colour --dir /keys < /dev/null
check "the leader and the seed stay down" [ "$(exited)" = "replica-$leader seed-2" ]
check "the dead seed is listed" shows 'seed-2.* unreachable'
check "the leader starts again" compose start "replica-$leader"
check "it rejoins beside the dead seed" shows "replica-$leader.*| up | reachable"
check "the seed starts again" compose start
check "they become ready" compose up --wait --no-recreate
