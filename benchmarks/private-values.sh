#!/usr/bin/env bash
# Measures private values on four members of tests/Depot, beside plain commands and an HTTPS download. It needs Linux and curl.
# Usage: private-values.sh [VALUES] [BASE_PORT], after: dotnet build -c Release
set -euo pipefail
count=${1:-100000}
port=${2:-21000}
root=$(cd "$(dirname "$0")/.." && pwd)
hotstuff=$root/src/HotStuff.Host/bin/Release/net11.0/hotstuff
depot=$root/tests/Depot/bin/Release/net11.0/Depot.dll
work=$(mktemp -d)
server=
trap '"$hotstuff" down --dir "$work/local" > /dev/null; [ -z "$server" ] || kill "$server"; rm -rf "$work"' EXIT
alpha=127.0.0.1:$port
beta=127.0.0.1:$((port + 1))

"$hotstuff" up --dir "$work/local" --program "$depot" --base-port "$port" > /dev/null
mapfile -t pids < <(sed -E 's/.*pid ([0-9]+).*/\1/' "$work"/local/*/program.started)

call() { curl --silent --show-error --fail-with-body "$@"; }
ticks() { for pid in "${pids[@]}"; do cat "/proc/$pid/stat"; done | awk '{ sum += $14 + $15 } END { print sum }'; }
memory() { for pid in "${pids[@]}"; do awk '/^RssAnon/ { printf " %d", $2 / 1024 }' "/proc/$pid/status"; done; }
measure() {
  local before seconds
  before=$(ticks)
  seconds=$(call -X POST "$alpha/$3count=$2")
  awk -v name="$1" -v count="$2" -v seconds="$seconds" -v ticks=$(($(ticks) - before)) -v hertz="$(getconf CLK_TCK)" -v memory="$(memory)" \
    'BEGIN { printf "%s: %d in %.1f s, %d/s, %d us of CPU time each, MiB of memory:%s\n", name, count, seconds, count / seconds, ticks / hertz * 1e6 / count, memory }'
}

measure 'warm-up, commands' "$count" 'plain?'
measure 'warm-up, values' "$count" 'small?reader=beta&'
measure 'plain commands' "$count" 'plain?'
measure 'values of 1 kB' "$count" 'small?reader=beta&'
measure 'plain commands' "$count" 'plain?'
measure 'ten times as many values' $((10 * count)) 'small?reader=beta&'

head -c 100000000 /dev/urandom > "$work/file"
dotnet "$depot" --Download "$work/file" --urls "https://127.0.0.1:$((port + 99))" \
  --Kestrel:Certificates:Default:Path "$work/local/alpha/node/tls.pem" \
  --Kestrel:Certificates:Default:KeyPath "$work/local/alpha/node/tls.key" > /dev/null &
server=$!
for round in 1 2 3 4 5; do
  download=$(call --retry 30 --retry-delay 1 --retry-connrefused --cacert "$work/local/alpha/node/ca.pem" --output "$work/copy" \
    --write-out '%{time_total}' "https://127.0.0.1:$((port + 99))/" 2> /dev/null)
  rm "$work/copy"
  share=$(call --upload-file "$work/file" "$alpha/files/file-$round?reader=beta")
  echo "100 MB: HTTPS download $download s, upload and share $share s, transfer to the reader $(call "$beta/files/file-$round") s"
done
echo "MiB of memory:$(memory)"
