#!/usr/bin/env bash
# Runs the pods that "hotstuff provision --kubernetes" writes: start, renewal, backup, key rotation and restore.
# See docs/internals/testing.md, "Kubernetes pods".
#
#     tests/pods.sh [SETUP...]   by default all of these:
#
#     signers   four replicas of the key-value store, with signers
#     program   one replica of samples/Auctions, which holds its own key
#     both      one replica of samples/Auctions, with a signer
#     hang      no pod, but a process 1 whose PKCS#11 library hangs
#
# Needs Linux with a merged /usr, root, a Release build, kubectl, curl, openssl, iproute2, jq and Debian's yq. It contacts no cluster.
# After a failure, it keeps its files and logs.
set -euo pipefail
cd "$(dirname "$0")/.."
repository=$PWD

# All processes, mounts and network devices end with the namespaces of their setup.
if [ $$ != 1 ] || [ -z "${PODS_FOLDER:-}" ]; then
  [ $# -gt 0 ] || set -- signers program both hang
  for setup in "$@"; do
    folder=$(mktemp -d)
    PODS_FOLDER=$folder unshare --net --pid --kill-child --mount-proc "$repository/tests/pods.sh" "$setup"
    rm -rf "$folder"
  done
  exit
fi

setup=$1 work=$PODS_FOLDER
export no_proxy='*'
PATH=$repository/src/HotStuff.Host/bin/Release/net11.0:$PATH
# shellcheck source=/dev/null
source tests/pods/kubelet.sh
cd "$work"
umask 022
mkdir logs
trap '[ $? = 0 ] || { tail -n 8 "$work"/logs/*; echo "FAILED: the files are in $work"; } >&2' EXIT

step() { echo "$setup, $SECONDS s: $*"; }
fail() { echo "$*" >&2 && exit 1; }
operator() { (cd production/operator && hotstuff "$@") > logs/operator 2>&1; }
has_logged() { grep -qF "$2" "logs/$1"; }
serves() { [ "$(openssl s_client -connect h-0:8080 < /dev/null 2> /dev/null | openssl x509)" = "$(cat "$1")" ]; }
has_epochs() { jq -e --argjson count "$2" '.handovers | length == $count' "claims/$1"/epochs/chain-*.epochs > /dev/null 2>&1; }
newest_backup() { printf '%s\n' claims/backups-h-0/r0/*.backup.gz | tail -n 1; }
each_pod() { for pod in "${pods[@]}"; do "$1" "$pod"; done; }

eventually() {
  local end=$((SECONDS + 120))
  until "$@"; do
    [ $SECONDS -lt $end ] || fail "timed out: $*"
    sleep 0.5
  done
}

api_token=$work/production/h-0/node/api.token
call() { curl -fsS -m 60 --oauth2-bearer "$(cat "$api_token")" "http://h-0:5000$1" "${@:2}"; }

write_value() {
  if [ "$setup" = signers ]; then
    operator kv put "$1" "$1"
  else
    call /lots --json "{\"item\":\"$1\",\"leastCents\":1,\"seconds\":3600}" | jq -r .id > "lot-$1"
  fi
}

check_value() {
  if [ "$setup" = signers ]; then
    operator kv get "$1" && has_logged operator "$1"
  else
    [ "$(call "/lots/$(cat "lot-$1")" | jq -r .item)" = "$1" ]
  fi
}

# The probes cover the replica. A program's web server starts after it.
wait_for_chain() {
  each_pod wait_until_ready
  [ "$setup" = signers ] || eventually curl -fs -m 5 -o /dev/null http://h-0:5000/health
}

found_chain() { eventually operator pbm "$1:9110" hotstuff found; }

key_of() { echo "$work/production/$1/$holder/replica-${1#h-}.key"; }

restore_id_of() { cat "claims/data-$1/node/replica/restore.id"; }

enact() {
  for pod in "${pods[@]}"; do operator epoch approve --yes "$1" --key "$(key_of "$pod")" --genesis genesis.json; done
  operator epoch submit "$1" --genesis genesis.json
}

restart() {
  delete_pod h-0
  "${@:-true}"
  start_pod h-0
  wait_for_chain
}

# Loading a pipe as a library blocks. The exit code must not be 137, after which a provisioned systemd service stays down.
check_hang() {
  local code=0
  mkfifo library.so
  (umask 077 && echo 123456 > pin)
  HOTSTUFF_PKCS11_MODULE=$work/library.so HOTSTUFF_PKCS11_PIN_FILE=$work/pin timeout --signal KILL 50 \
    unshare --pid --kill-child --mount-proc hotstuff client-key new.key --hsm vault > logs/hang 2>&1 || code=$?
  has_logged hang 'has not responded' || fail 'the hang was not reported'
  [ $code = 1 ] || fail "the exit code is $code"
  step passed
}

case $setup in
  hang) check_hang; exit ;;
  signers) pods=(h-{0..3}) holder=signer options=(--signers --machine kv) terms=() ;;
  program) pods=(h-0) holder=node options=(--program /app/Auctions --machine auction-house) terms=(--state-machine-version 1) ;;
  both) pods=(h-0) holder=signer options=(--signers --program /app/Auctions --machine auction-house) terms=(--state-machine-version 1) ;;
  *) fail 'usage: tests/pods.sh [signers] [program] [both] [hang]' ;;
esac
options+=(--kubernetes --archive /srv/archive --backups /srv/backups)

step start
start_kubelet
add_image hotstuff "$repository/src/HotStuff.Host/bin/Release/net11.0"
add_image program "$repository/samples/Auctions/bin/Release/net11.0"
hotstuff provision --hosts "$(IFS=, && echo "${pods[*]}")" --days 100 "${options[@]}" "${terms[@]}" > logs/operator
apply production
each_pod start_pod
each_pod found_chain
wait_for_chain
write_value first
run_job h-0
cp "$(newest_backup)" first.backup

step 'renewal and SIGHUP'
hotstuff renew production > logs/operator
apply production
signal_pod h-0 HUP
eventually has_logged h-0.node 'SIGHUP is ignored'
eventually serves production/h-0/node/tls.pem
[ "$setup" = signers ] || eventually has_logged h-0.node 'the new grant is in use'
operator pbm hotstuff peers

step 'key rotation'
key=$(key_of h-0)
operator epoch draft --genesis genesis.json --rotate 0
mv production/operator/replica-0.key.next "$key.next"
sed -i '/replica-0.key$/{p;s/$/.next/}' production/kustomization.yaml
apply production
operator epoch approve --yes epoch-1.json --key "$key.next" --genesis genesis.json
enact epoch-1.json
write_value second
eventually has_epochs data-h-0/node 1

step 'restart with both key files, and with only the new one'
restart
mv "$key.next" "$key"
sed -i '/key.next$/d' production/kustomization.yaml
apply production
restart
check_value second
if [ "${#pods[@]}" -gt 1 ]; then
  step 'restart without data, where only the remembered epochs have the new key'
  restart rm -r claims/data-h-0/node/replica
fi

step backup
run_job h-0
has_epochs backups-h-0 1 || fail 'the backup job has not remembered the epoch'
cp "$(newest_backup)" latest.backup

step 'restore on new volumes'
each_pod delete_pod
rm -r claims/*
restored=()
for pod in "${pods[@]}"; do
  operator provision --genesis genesis.json --epoch epoch-1.json --key "$(key_of "$pod")" --authority authority.key \
    "${options[@]}" --out "$work/new-$pod"
  sed -i 's/^#patches/patches/' "new-$pod/kustomization.yaml"
  apply "new-$pod"
  create_pod "$pod"
  execute "$pod.restore" sh restore - --lost-chain < <(cat latest.backup) > logs/restore 2>&1
  restored+=(--restored "$(restore_id_of "$pod")")
done
operator epoch salvage --genesis genesis.json --backup "$work/latest.backup" "${restored[@]}"
for pod in "${pods[@]}"; do
  operator epoch approve --yes epoch-2.json --key "$(key_of "$pod")" --genesis genesis.json --restored "$(restore_id_of "$pod")"
done
for pod in "${pods[@]}"; do
  execute "$pod.restore" sh restore --salvage - < <(cat production/operator/epoch-2.json) > logs/restore 2>&1
  start_containers "$pod"
done
each_pod wait_until_started
api_token=$work/new-h-0/h-0/node/api.token
wait_for_chain
check_value first
check_value second
write_value third
run_job h-0
eventually has_epochs data-h-0/node 2

step 'second restore on the same volume, which loses the epochs'
each_pod delete_pod
rm -r claims/data-h-0/node/replica
create_pod h-0
eventually test ! -e claims/data-h-0/node/restored
execute h-0.restore sh restore - --lost-chain < <(cat first.backup) > logs/restore 2>&1
has_epochs data-h-0/node 0 || fail 'the lost epochs are still remembered'
step passed
