#!/usr/bin/env bash
# Builds HotStuff.Benchmarks and the precompiled tool, and runs a verb such as chaos or experiment. Usage: benchmarks/run.sh VERB [ARGUMENT...]
set -euo pipefail
project=$(dirname "$0")/HotStuff.Benchmarks

dotnet build -c Release "$project" -p:Precompile=true -v quiet >&2
exec dotnet run -c Release --project "$project" --no-build -- "$@"
