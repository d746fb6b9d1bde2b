#!/usr/bin/env bash
# Reports the lines of node, client, state and typed code that seeds of whole nodes reach, without any other test.
# Usage: tests/coverage.sh [SEEDS]. The default of 1,000 seeds takes about 7 minutes on two cores.
# LCOV_FILE names a file for the result of each line.
set -euo pipefail
cd "$(dirname "$0")/.."
results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT

projects='Client|ClientProtocol|Cluster|Network|StateMachine|StateStore|Sync|Typed'
included=$(sed -E 's/\w+/[HotStuff.&]*/g; s/[|]/,/g' <<< "$projects")
coverlet=DataCollectionRunSettings.DataCollectors.DataCollector.Configuration
# Counting every hit instead of the first would make the run many times slower.
NODE_SEEDS=${1:-1000} dotnet test -c Release tests/HotStuff.Node.Tests --filter Seeds_with_all_faults_hold \
  --collect 'XPlat Code Coverage' --results-directory "$results" \
  -- "$coverlet.Format=lcov" "$coverlet.SingleHit=true" "$coverlet.Include=$included" >&2 || failed=1

# Generated code, and what the simulator replaces: sockets, TLS, RocksDB and settings.
left_out='/obj/|/Settings/|/Disk/Rocks|/Disk/Tombstone|/ManagementCluster/'
left_out+='|SocketTransport|SocketConnection|ReadingThreads|SlowUplink|ReplicaSecurity|ClientTls|NodeEnvironment|RehearsalPlan'

find "$results" -name coverage.info -exec cat {} + | tee "${LCOV_FILE:-/dev/null}" | awk -F '[:,]' -v left_out="$left_out" '
  $1 == "SF" { file = $2 ~ left_out ? "" : $2; sub(/.*\/src\//, "", file) }
  $1 == "DA" && file != "" { hits[file SUBSEP $2] += $3 }
  END {
    for (line in hits) {
      split(line, place, SUBSEP); split(place[1], folders, "/")
      lines[folders[1]]++; lines["all"]++
      if (hits[line] > 0) { reached[folders[1]]++; reached["all"]++ } else missed[place[1]]++
    }
    for (project in lines) printf "%5.1f%% of %5d lines: %s\n", 100 * reached[project] / lines[project], lines[project], project | "sort -k 5"
    close("sort -k 5")
    print "The files with the most lines that no seed reaches:"
    for (file in missed) printf "%5d %s\n", missed[file], file | "sort -nr | sed -n 1,50p"
  }'
exit "${failed:-0}"
