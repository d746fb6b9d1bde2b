#!/bin/bash
# Runs the README's lines for Docker Compose and pbm as they are written, and checks their output. It needs a container engine.
# The cluster has a project name of its own, so removing it at the end leaves the volumes of your own cluster alone.
set -euo pipefail
cd "$(dirname "$0")/.."
export COMPOSE_PROJECT_NAME=hotstuff-readme
compose() { docker compose -f docker/docker-compose.yml "$@"; }
check() { if "${@:2}"; then echo "holds: $1"; else echo "FAILS: $1"; exit 1; fi; }
# All values that pbm printed for a field, in order.
values() { awk -v field="$1" '$1 == field { printf "%s ", $2 } END { print "" }' "$output"; }

output=$(mktemp)
trap 'rm -f "$output"; compose down -v' EXIT

# The shell reads the lines from standard input, as when they are pasted, so a command that consumes later lines fails the checks.
tr -d '\r' < README.md |
  awk '/^## / { section = /Docker Compose/ } /^```/ { code = /sh$/; next } section && code' |
  bash -ev | tee "$output"

read -r old_view new_view < <(values view)
read -r old_leader _ < <(values leader)
read -r old_timeouts new_timeouts < <(values timeouts)
read -r old_height new_height < <(awk '/^committed height/ { printf "%s ", $3 } END { print "" }' "$output")
check "two seeds and four replicas were up" [ "$(grep -c '| up | reachable' "$output")" -eq 6 ]
check "only the leader was killed" [ "$(compose ps --services --status exited | grep replica)" = "replica-${old_leader#r}" ]
check "the view is later" [ "$new_view" -gt "$old_view" ]
check "a quorum timed out" [ "$new_timeouts" -gt "$old_timeouts" ]
check "the others committed a block" [ "$new_height" -gt "$old_height" ]
check "the killed replica becomes ready again" compose up --wait --no-recreate
