#!/usr/bin/env bash
# Measures samples/Auctions, the engine and the key-value store, in turn with etcd if that is installed.
# docs/internals/benchmarking.md describes the method and the options.
set -euo pipefail
# Every option has a value. The benchmark would ignore one without, such as --help, and start its long run.
if (($# % 2)); then
  echo 'usage: compare.sh [--parts LIST] [--rounds N] [--sustain SECONDS] [--ports N] [--markdown LIST]' >&2
  exit 2
fi
root=$(cd "$(dirname "$0")/.." && pwd)
service=$root/samples/Auctions/bin/compare

dotnet build -c Release "$root/src/HotStuff.Host" >&2
dotnet build -c Release "$root/benchmarks/HotStuff.Benchmarks" >&2
dotnet publish "$root/samples/Auctions" --use-current-runtime -p:PublishReadyToRun=true -o "$service" >&2

exec dotnet "$root/benchmarks/HotStuff.Benchmarks/bin/Release/net10.0/HotStuff.Benchmarks.dll" compare \
  --tool "$root/src/HotStuff.Host/bin/Release/net10.0/hotstuff" --service "$service" --etcd "$(command -v etcd || true)" "$@"
