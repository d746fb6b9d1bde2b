#!/usr/bin/env bash
# Reports the lines of node, client, state and typed code that seeds of whole nodes reach, without any other test.
# Usage: tests/coverage.sh [SEEDS]. The default of 300 seeds takes a few minutes.
set -euo pipefail
cd "$(dirname "$0")/.."
results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT

NODE_SEEDS=${1:-300} dotnet test -c Release tests/HotStuff.NodeSimulation.Tests --filter Seeds_with_all_faults_hold \
  --collect 'Code Coverage;Format=cobertura' --results-directory "$results" >&2

projects='Client|ClientProtocol|Cluster|Network|StateMachine|StateStore|Sync|Typed'
# Generated code, and what the simulator replaces: sockets, TLS, RocksDB and settings.
left_out='/obj/|/Settings/|/Disk/Rocks|/Disk/Tombstone|/ManagementCluster/|SocketTransport|ReadingThreads|SlowUplink|ReplicaSecurity|ClientTls'

find "$results" -name '*.cobertura.xml' -exec cat {} + | awk -v wanted="/src/HotStuff[.]($projects)/" -v left_out="$left_out" '
  function attribute(name) { match($0, " " name "=\"[^\"]*\""); return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 4) }
  /<class / { file = attribute("filename"); if (file !~ wanted || file ~ left_out) file = ""; sub(/.*\/src\//, "", file) }
  /<line / && file != "" { hits[file SUBSEP attribute("number")] += attribute("hits") }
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
