#!/usr/bin/env bash
# Four owners found a chain with a release, and run its Settlement sample with authorities, TLS, quotas and one signer process. They upgrade
# to this build's libraries and roll back, one at a time, while all of them pay. No payment may be lost or run twice.
#
# Usage: tests/released/service.sh [COMMIT], after dotnet build -c Release. Needs curl and jq. RELEASED, HOTSTUFF and BASE_PORT are as for
# run.sh, and SETTLEMENT=DIR selects the build of the sample that supplies the libraries.
set -euo pipefail
cd "$(dirname "$0")/../.."
fail() { printf 'failed: %s\n' "$1" >&2; exit 1; }
source tests/released/build.sh

commit=${1:-30dda76e}
port=${BASE_PORT:-23000}
owners=(alpha beta delta gamma)
files=$(mktemp -d)
released=$(realpath -m "${RELEASED:-$files/released}")
declare -A pids=()
declare -A tool=([old]=$released/$commit/hotstuff [new]=$(realpath -m "${HOTSTUFF:-src/HotStuff.Host/bin/Release/net10.0/hotstuff}"))
cleanup() {
  kill "${pids[@]}" || true
  wait
  rm -rf "$files"
}
trap 'cleanup 2> /dev/null' EXIT

quietly() { "$@" > "$files/said" 2>&1 || fail "$*: $(cat "$files/said")"; }
eventually() {
  local end=$((SECONDS + 120))
  until "$@"; do
    [ "$SECONDS" -lt "$end" ] || { tail -n 20 ./*.log >&2; fail "timed out: $*"; }
    sleep 0.5
  done
}

# The upgraded program keeps the released rules, as it must until all owners have upgraded.
install_programs() {
  cp -r "${SETTLEMENT:-samples/Settlement/bin/Release/net10.0}" "$files/new" || fail 'the sample is not built (dotnet build -c Release)'
  build_release "$commit" src/HotStuff.Host "$released/$commit" "$files"
  build_release "$commit" samples/Settlement "$released/$commit-settlement" "$files"
  ln -s "$released/$commit-settlement" "$files/old"
  cp "$files/old/Settlement.dll" "$files/new"
}
found_chain() {
  local i signer=()
  for i in 0 1 2 3; do
    quietly "${tool[old]}" member create "${owners[i]}" --host 127.0.0.1 --base-port $((port + i)) --authority --out "$i"
    ids[i]=$(jq -r .authority "$i"/*.member.json)
  done
  quietly "${tool[old]}" member assemble ./?/*.member.json --chain settlement --machine settlement --snapshot-blocks 64 \
    --storage-quota 64MiB --response-quota 64MiB
  for i in 0 1 2 3; do
    [ "$i" != 3 ] || signer=(--signers)
    quietly "${tool[old]}" member check genesis.json --key "$i/member.key"
    quietly "${tool[old]}" provision --genesis genesis.json --key "$i/replica-$i.key" --authority "$i/authority.key" \
      --program "$files/old/Settlement" --out "$i/production" "${signer[@]}"
    folders[i]=$i/production/127.0.0.1
    echo secret > "${folders[i]}/node/api.token"
  done
}

# start OWNER old|new
start() {
  if [ -d "${folders[$1]}/signer" ]; then
    (cd "${folders[$1]}/signer" && exec "${tool[$2]}" signer @signer.options) >> "signer-$1.log" 2>&1 &
    pids[signer-$1]=$!
  fi
  (cd "${folders[$1]}/node" && exec "$files/$2/Settlement" --urls "http://127.0.0.1:$((port + 450 + $1))" \
    --Logging:LogLevel:Microsoft=Warning) >> "node-$1.log" 2>&1 &
  pids[node-$1]=$!
}
stop() {
  local name
  for name in "node-$1" "signer-$1"; do
    [ -n "${pids[$name]:-}" ] || continue
    kill "${pids[$name]}"
    wait "${pids[$name]}" || fail "$name did not stop cleanly: $(tail -n 20 "$name.log")"
    unset "pids[$name]"
  done
}
is_ready() { curl -fs -m 10 --cacert "${folders[$1]}/node/ca.pem" "https://127.0.0.1:$((port + 300 + $1))/readyz" > /dev/null; }

# call OWNER PATH [OPTION...]
call() { curl -fsS -m 60 -H 'Authorization: Bearer secret' "http://127.0.0.1:$((port + 450 + $1))$2" "${@:3}" 2>> "calls-$1.log"; }
post() { call "$1" "$2" -H 'Content-Type: application/json' -H "Idempotency-Key: $3" -d "$4" -o "response-$1"; }
# pay OWNER N: an owner's payment N gives N cents to the next owner.
pay() { post "$1" /payments "payment-$2" "{\"payee\":\"${ids[($1 + 1) % 4]}\",\"cents\":$2}"; }
paid_by() { wc -l < "paid-$1"; }
has_paid() { [ "$(paid_by "$1")" -ge "$2" ]; }
keep_paying() {
  local n
  for ((n = $(paid_by "$1") + 1; ; n++)); do
    [ -f paying ] || return 0
    eventually pay "$1" "$n"
    printf '%s\n' "$(< "response-$1")" >> "paid-$1"
  done
}
wait_for_payments() {
  local i
  for i in 0 1 2 3; do eventually has_paid "$i" $(($(paid_by "$i") + 5)); done
}

# replace_all old|new: owner 1 also loses its data, and fetches the state from replicas of both versions.
replace_all() {
  local i
  touch paying
  for i in 0 1 2 3; do
    keep_paying "$i" &
    pids[payer-$i]=$!
  done
  wait_for_payments
  for i in 0 1 2 3; do
    stop "$i"
    [ "$i" != 1 ] || rm -r "${folders[i]}/node/data"
    start "$i" "$1"
    eventually is_ready "$i"
    wait_for_payments
  done
  rm paying
  for i in 0 1 2 3; do
    wait "${pids[payer-$i]}"
    unset "pids[payer-$i]"
  done
}

# Repeats ten of an owner's payments, from all stages so far, and then compares its debt with the sum of all.
check_payments() {
  local count n debt
  count=$(paid_by "$1")
  for ((n = 1; n <= count; n += count / 10 + 1)); do
    pay "$1" "$n" || fail "${owners[$1]} cannot repeat payment $n: $(tail -n 1 "calls-$1.log")"
    [ "$(jq .answer "response-$1")" = "$(sed -n "${n}p" "paid-$1" | jq .answer)" ] || fail "payment $n of ${owners[$1]} has another result"
  done
  debt=$(call "$1" /positions | jq --arg payee "${ids[($1 + 1) % 4]}" '.answer[] | select(.counterparty == $payee) | -.cents')
  [ "$debt" = $((count * (count + 1) / 2)) ] || fail "${owners[$1]} owes $debt cents after $count payments"
}
replicas_agree() {
  local i
  for i in 0 1 2 3; do
    (cd "$i/production/operator" && "${tool[new]}" pbm --json hotstuff status --digest)
  done > status.log 2>&1
  jq -es '[.. | .stateDigest? | strings] | length == 4 and (unique | length) == 1' status.log > /dev/null 2>&1
}
# check old|new: that version must accept the other one's receipt.
check() {
  local i
  for i in 0 1 2 3; do check_payments "$i"; done
  tail -n 1 paid-0 | jq .receipt > receipt.json
  quietly "${tool[$1]}" verify receipt.json --genesis genesis.json
  eventually replicas_agree
  # This build replaces a diverged state, after which the replicas would agree again.
  if grep -E 'diverged|not deterministic' node-?.log; then fail 'the versions have computed different states'; fi
}

install_programs
cd "$files"
found_chain
for i in 0 1 2 3; do start "$i" old; done
for i in 0 1 2 3; do
  eventually post "$i" /limits limit "{\"debtor\":\"${ids[(i + 3) % 4]}\",\"cents\":1000000000000}"
  touch "paid-$i"
done
replace_all new
check old
replace_all old
check new
for i in 0 1 2 3; do stop "$i"; done
printf 'passed: the service of %s was upgraded and rolled back during %d payments\n' "$commit" "$(cat paid-? | wc -l)"
