#!/usr/bin/env bash
# Measures samples/Auctions, samples/Settlement, the engine and the key-value store, in turn with etcd if that is installed.
# docs/internals/benchmarking.md describes the method and the options.
set -euo pipefail
# Every option has a value. The benchmark would ignore one without, such as --help, and start its long run.
if (($# % 2)); then
  echo 'usage: compare.sh [--parts LIST] [--rounds N] [--sustain SECONDS] [--ports N] [--markdown LIST]' >&2
  exit 2
fi
root=$(cd "$(dirname "$0")/.." && pwd)

dotnet build -c Release "$root/src/HotStuff.Host" -p:Precompile=true >&2
dotnet build -c Release "$root/benchmarks/HotStuff.Benchmarks" >&2
dotnet publish "$root/samples/Auctions" --use-current-runtime --self-contained -o "$root/samples/Auctions/bin/compare" >&2
dotnet publish "$root/samples/Settlement" --use-current-runtime -p:PublishReadyToRun=true -o "$root/samples/Settlement/bin/compare" >&2

exec dotnet "$root/benchmarks/HotStuff.Benchmarks/bin/Release/net11.0/HotStuff.Benchmarks.dll" compare \
  --tool "$root/src/HotStuff.Host/bin/Release/net11.0/hotstuff" --etcd "$(command -v etcd || true)" \
  --service "$root/samples/Auctions/bin/compare" --settlement "$root/samples/Settlement/bin/compare" "$@"
