#!/usr/bin/env bash
# Tests the web pages in a real browser. Usage: run.sh [FILE...]. It needs Node.js 26, Chromium and a Release build of the solution.
# If one is missing, it prints why and exits with 0. With --can-run it checks only that, and exits with 1 instead.
# PICTURES=DIR saves screenshots. CHROMIUM=FILE, HOTSTUFF=FILE and COUNTER=FILE select the binaries.
set -euo pipefail
cd "$(dirname "$0")"
only_check=0
[ "${1:-}" != --can-run ] || only_check=1
missing() { printf 'skipped: %s\n' "$1"; exit "$only_check"; }

command -v node >/dev/null || missing 'no node'
[ -x "${CHROMIUM:-/usr/bin/chromium}" ] || missing 'no chromium (apt-get install chromium, or set CHROMIUM)'
for program in "${HOTSTUFF:-../../src/HotStuff.Host/bin/Release/net11.0/hotstuff}" \
  "${COUNTER:-../../samples/Counter/bin/Release/net11.0/Counter.dll}"; do
  [ -f "$program" ] || missing "$program is not built (dotnet build -c Release)"
done
[ -d node_modules/playwright-core ] || npm ci --no-audit --no-fund >/dev/null || missing 'playwright-core cannot be installed'
[ "$only_check" = 1 ] || exec node --test --test-concurrency=1 --test-reporter=spec "$@"
