#!/usr/bin/env bash
# Runs the unit tests of the alerts. Then scrapes a local cluster of four with a real Prometheus, kills and restarts a replica, and checks
# that every documented metric and every expression in the dashboard and the alerts has data. Takes two minutes.
# Needs prometheus, promtool, Python 3 and a built hotstuff. If one is missing, it prints why and exits with 0.
# BASE_PORT=N sets the first of the 500 ports. HOTSTUFF=FILE selects the binary.
set -euo pipefail
cd "$(dirname "$0")/../.."
missing() { printf 'skipped: %s\n' "$1"; exit 0; }

for program in prometheus promtool python3; do command -v "$program" > /dev/null || missing "no $program"; done
hotstuff=${HOTSTUFF:-src/HotStuff.Host/bin/Release/net11.0/hotstuff}
[ -x "$hotstuff" ] || missing 'the program is not built (dotnet build -c Release)'

port=${BASE_PORT:-22000}
files=$(mktemp -d)
cluster=$files/cluster
prometheus=
cleanup() {
  [ -z "$prometheus" ] || { kill "$prometheus"; wait "$prometheus" || true; } 2> /dev/null
  [ ! -d "$cluster" ] || "$hotstuff" down --dir "$cluster" > /dev/null || true
  rm -rf "$files"
}
trap cleanup EXIT

promtool test rules tests/prometheus/alerts.test.yml

# The configuration of docker/prometheus, with local targets and without the token, which local callers do not need.
targets=$(for i in 0 1 2 3; do printf '"127.0.0.1:%d", ' $((port + 300 + i)); done)
cp docker/prometheus/alerts.yml "$files"
sed -e '/authorization:/,/credentials_file:/d' -e '/dns_sd_configs:/,/names:/d' -e "s/targets: .*/targets: [${targets%, }]/" docker/prometheus/prometheus.yml > "$files/prometheus.yml"
promtool check config --syntax-only docker/prometheus/prometheus.yml
promtool check config "$files/prometheus.yml"

"$hotstuff" up --dir "$cluster" --base-port "$port" > /dev/null
prometheus --config.file="$files/prometheus.yml" --storage.tsdb.path="$files/data" --web.listen-address="127.0.0.1:$((port + 490))" 2> "$files/prometheus.log" &
prometheus=$!

"$hotstuff" bench --genesis "$cluster/genesis.json" --rate 200 --duration 60s --warmup 1s > "$files/bench.log" &
load=$!
sleep 20
"$hotstuff" pbm "127.0.0.1:$((port + 401))" hotstuff kill
sleep 10
"$hotstuff" up --dir "$cluster" > /dev/null
sleep 20
python3 tests/prometheus/check.py "http://127.0.0.1:$((port + 490))" && result=0 || result=1
wait "$load" || { cat "$files/bench.log"; result=1; }
exit "$result"
