# shellcheck shell=bash
# Four owners who have founded a chain with the last release, and run one of its samples with authorities, TLS, quotas, archives and one signer
# process. The caller passes the sample, and defines send OWNER N, which makes that owner's request N.
fail() { printf 'failed: %s\n' "$1" >&2; exit 1; }
source tests/released/build.sh

sample=$1
port=${BASE_PORT:-23000}
owners=(alpha beta delta gamma)
files=$(mktemp -d)
released=$(realpath -m "${RELEASED:-$files/released}")
declare -A pids=()
declare -A tool=([old]=$released/$release/hotstuff [new]=$(realpath -m "${HOTSTUFF:-src/HotStuff.Host/bin/Release/net11.0/hotstuff}"))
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

# install_programs FOLDER: the build of the sample to which the owners upgrade.
install_programs() {
  cp -r "$1" "$files/new" || fail 'the sample is not built (dotnet build -c Release)'
  build_release src/HotStuff.Host "$released/$release" "$files"
  build_release "samples/$sample" "$released/$release-${sample,}" "$files"
  ln -s "$released/$release-${sample,}" "$files/old"
}
found_chain() {
  local i signer=()
  for i in 0 1 2 3; do
    quietly "${tool[old]}" member create "${owners[i]}" --host 127.0.0.1 --base-port $((port + i)) --authority --out "$i"
  done
  quietly "${tool[old]}" member assemble ./?/*.member.json --chain "${sample,}" --program "$files/old/$sample" --snapshot-blocks 64 \
    --storage-quota 64MiB --response-quota 64MiB
  for i in 0 1 2 3; do
    [ "$i" != 3 ] || signer=(--signers)
    quietly "${tool[old]}" member check genesis.json --key "$i/member.key"
    mkdir "archive-$i"
    touch "responses-$i"
    quietly "${tool[old]}" provision --genesis genesis.json --key "$i/replica-$i.key" --authority "$i/authority.key" \
      --program "$files/old/$sample" --archive "$files/archive-$i" --out "$i/production" "${signer[@]}"
    folders[i]=$i/production/127.0.0.1
    (umask 077 && echo one-token-for-all-members > "${folders[i]}/node/api.token")
  done
}

# start OWNER old|new
start() {
  if [ -d "${folders[$1]}/signer" ]; then
    (cd "${folders[$1]}/signer" && exec "${tool[$2]}" signer @signer.options) >> "signer-$1.log" 2>&1 &
    pids[signer-$1]=$!
  fi
  (cd "${folders[$1]}/node" && exec "$files/$2/$sample" --urls "http://127.0.0.1:$((port + 450 + $1))" \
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
call() { curl -fsS -m 60 -H 'Authorization: Bearer one-token-for-all-members' "http://127.0.0.1:$((port + 450 + $1))$2" "${@:3}" 2>> "calls-$1.log"; }
post() { call "$1" "$2" -H 'Content-Type: application/json' -H "Idempotency-Key: $3" -d "$4" -o "response-$1"; }
sent_by() { wc -l < "responses-$1"; }
has_sent() { [ "$(sent_by "$1")" -ge "$2" ]; }
keep_sending() {
  local n
  for ((n = $(sent_by "$1") + 1; ; n++)); do
    [ -f sending ] || return 0
    eventually send "$1" "$n"
    printf '%s\n' "$(< "response-$1")" >> "responses-$1"
  done
}
wait_for_requests() {
  local i
  for i in 0 1 2 3; do eventually has_sent "$i" $(($(sent_by "$i") + 5)); done
}
# under_load COMMAND...: all owners send requests before, during and after the command.
under_load() {
  local i
  touch sending
  for i in 0 1 2 3; do
    keep_sending "$i" &
    pids[sender-$i]=$!
  done
  wait_for_requests
  "$@"
  wait_for_requests
  rm sending
  for i in 0 1 2 3; do
    wait "${pids[sender-$i]}"
    unset "pids[sender-$i]"
  done
}

# replace_all old|new: owner 1 also loses its data, and fetches the state from replicas of both versions.
replace_all() {
  local i
  for i in 0 1 2 3; do
    stop "$i"
    [ "$i" != 1 ] || rm -r "${folders[i]}/node/data"
    start "$i" "$1"
    eventually is_ready "$i"
    wait_for_requests
  done
}

# check_retries OWNER FILTER: repeats ten of an owner's requests, from all stages so far. The filter for jq selects what must be the same.
check_retries() {
  local count n
  count=$(sent_by "$1")
  for ((n = 1; n <= count; n += count / 10 + 1)); do
    send "$1" "$n" || fail "${owners[$1]} cannot repeat request $n: $(tail -n 1 "calls-$1.log")"
    [ "$(jq "$2" "response-$1")" = "$(sed -n "${n}p" "responses-$1" | jq "$2")" ] || fail "request $n of ${owners[$1]} has another result"
  done
}
replicas_agree() {
  local i
  for i in 0 1 2 3; do
    (cd "$i/production/operator" && "${tool[new]}" pbm --json hotstuff status --digest)
  done > status.log 2>&1
  jq -es '[.. | .stateDigest? | strings] | length == 4 and (unique | length) == 1' status.log > /dev/null 2>&1
}
check_replicas() {
  eventually replicas_agree
  # This build replaces a diverged state, after which the replicas would agree again.
  if grep -E 'diverged|not deterministic' node-?.log; then fail 'the versions have computed different states'; fi
}
