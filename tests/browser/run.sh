#!/usr/bin/env bash
# Tests the web pages in a real browser. Needs Node.js 20, Chromium and a built hotstuff. If one is missing, it prints why and exits with 0.
# PICTURES=DIR saves screenshots. CHROMIUM=FILE and HOTSTUFF=FILE select the binaries.
set -euo pipefail
cd "$(dirname "$0")"
missing() { printf 'skipped: %s\n' "$1"; exit 0; }

command -v node >/dev/null || missing 'no node'
[ -x "${CHROMIUM:-/usr/bin/chromium}" ] || missing 'no chromium (apt-get install chromium, or set CHROMIUM)'
[ -x "${HOTSTUFF:-../../src/HotStuff.Host/bin/Release/net10.0/hotstuff}" ] || missing 'the program is not built (dotnet build -c Release)'
[ -d node_modules/playwright-core ] || npm ci --no-audit --no-fund >/dev/null || missing 'playwright-core cannot be installed'
exec node --test --test-concurrency=1 "$@"
