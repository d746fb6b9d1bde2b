#!/usr/bin/env bash
# Follows docs/deploy/several-owners.md under a real systemd. Then: renewal, backup, reboot, stop, and an installation that must fail.
# With the argument "restarts", it checks instead after which exits systemd restarts a node.
# See docs/internals/testing.md, "systemd services".
#
# Needs Debian, root, a Release build, debootstrap, systemd-container, curl, openssl, iproute2, procps and jq.
# After a failure, it keeps its files and logs.
#
#     CACHE=DIR      holds the Debian system that the first run downloads; by default ~/.cache/hotstuff/systemd
#     PACKAGES=DIR   has the packages to deploy; by default they are packed from this checkout
#     PROVISIONER=FILE   for "restarts": the hotstuff of an earlier release, which then writes the machine's files
set -euo pipefail
CACHE=$(realpath -m "${CACHE:-$HOME/.cache/hotstuff/systemd}")
PACKAGES=${PACKAGES:+$(realpath "$PACKAGES")}
cd "$(dirname "$0")/.."
repository=$PWD
# shellcheck source=/dev/null
source tests/systemd/machine.sh
umask 022

step() { echo "$SECONDS s: $*"; }
fail() { echo "$*" >&2 && exit 1; }

# All processes, mounts and network devices end with the namespaces.
if [ $$ != 1 ] || [ -z "${SYSTEMD_FOLDER:-}" ]; then
  [ "$(id -u)" = 0 ] || fail 'run this script as root'
  hash dotnet debootstrap systemd-nspawn curl openssl ip pgrep jq || fail "install the packages that this script's header lists"
  download_debian
  folder=$(mktemp -d)
  if [ -n "$PACKAGES" ]; then
    ln -s "$PACKAGES" "$folder/packages"
  elif [ "${1:-}" != restarts ]; then
    dotnet pack -c Release -v quiet -o "$folder/packages"
  fi
  CACHE=$CACHE PACKAGES='' SYSTEMD_FOLDER=$folder unshare --net --pid --kill-child --mount-proc "$repository/tests/systemd.sh" "$@"
  rm -rf "$folder"
  exit
fi

work=$SYSTEMD_FOLDER alpha=root/home/user/alpha others=(beta delta gamma)
export no_proxy='*'
cd "$work"
mkdir logs
trap 'finish $?' EXIT
trap 'exit 1' INT TERM

finish() {
  as_root journalctl -u 'hotstuff*' > logs/journal 2>&1 || true
  power_off
  [ "$1" = 0 ] || { tail -n 12 logs/*; echo "FAILED: the files are in $work"; } >&2
}

try() { as_user "set -e; cd ${2:-alpha}; $1" > logs/alpha 2>&1; }
run() { try "$@" || fail "exit code $?: $1"; }
expect() { grep -qF "$1" logs/alpha || fail "the output lacks: $1"; }
deploy() { follow deploy/several-owners.md "$@"; }
operate() { follow operate/operations.md "$@"; }
other() { env -C "$1" "$work/root/usr/local/bin/hotstuff" "${@:2}" > "logs/$1" 2>&1; }
has_logged() { as_root journalctl -b -u hotstuff --grep "$1" > /dev/null; }
serves() { [ "$(openssl s_client -connect alpha.example:8080 < /dev/null 2> /dev/null | openssl x509)" = "$(cat "$1")" ]; }
is_healthy() { try 'hotstuff status' && grep -q '^Healthy' logs/alpha; }
call() { curl -fsS -m 60 --oauth2-bearer "$(cat root/var/lib/hotstuff/node/api.token)" "localhost:5000$1" "${@:2}"; }
open_lot() { call /lots --json "{\"item\":\"$1\",\"leastCents\":1,\"seconds\":3600}" | jq -r .id > "lot-$1"; }
check_lot() { [ "$(call "/lots/$(cat "lot-$1")" | jq -r .item)" = "$1" ] || fail "the $1 lot is lost"; }

# follow PAGE TEXT [FOLDER]: runs the page's first block of commands that contains the text.
follow() {
  local commands
  commands=$(awk -v text="$2" '/^ *```/ { if (code && index(block, text)) { print block; exit } code = /sh$/; block = ""; next }
    { block = block $0 "\n" }' "$repository/docs/$1")
  [ -n "$commands" ] || fail "docs/$1 has no commands with: $2"
  run "${commands/FINGERPRINT/${fingerprint:-}}" "${3:-}"
}

eventually() {
  local end=$((SECONDS + 180))
  until "$@"; do
    [ $SECONDS -lt $end ] || fail "timed out: $*"
    sleep 1
  done
}

wait_for_chain() {
  eventually curl -fs -m 5 -o /dev/null localhost:5000/health
  eventually is_healthy
}

# check_services PROPERTY=VALUE...
check_services() {
  local unit expected actual
  for unit in hotstuff hotstuff-signer; do
    for expected; do
      actual=$(as_root systemctl show $unit -p "${expected%=*}")
      [ "$actual" = "$expected" ] || fail "$unit has $actual instead of $expected"
    done
  done
}

step 'prepare the machine'
create_machine
boot
if [ "${1:-}" = restarts ]; then
  # shellcheck source=/dev/null
  source "$repository/tests/systemd/restarts.sh"
  exit
fi
run 'mkdir shop' .
cp -r --no-preserve=mode packages/. root/home/user/shop/packages
run 'dotnet new install packages/HotStuff.Templates.*.nupkg; dotnet new hotstuff-service -n Shop -o .' shop
deploy 'tool install' shop

step 'found the chain'
deploy 'member create'
port=26000
for name in "${others[@]}"; do
  mkdir "$name"
  other "$name" member create "$name" --host "$name.example" --base-port $((port += 10)) --authority
  cp "$name/$name.member.json" $alpha
done
deploy 'member assemble'
deploy 'member check'
fingerprint=$(sed -n 's/^fingerprint: //p' logs/alpha)

# The other members are plain processes outside the machine, so the chain continues during a reboot.
cp -r root/opt/shop shop
for name in "${others[@]}"; do
  cp $alpha/genesis.json "$name"
  other "$name" member check genesis.json
  other "$name" provision --genesis genesis.json --key "$work/$name"/replica-?.key --authority authority.key \
    --program "$work/shop/Shop" --fingerprint "$fingerprint"
  env -C "$name/production/$name.example/node" "$work/shop/Shop" --urls http://127.0.0.1:0 > "logs/$name" 2>&1 &
done

step 'install, and send the first request'
deploy 'hotstuff provision'
wait_for_chain
deploy 'hotstuff status'
expect '"seller":"alpha"'
deploy 'mkdir offline'

step renewal
cp $alpha/production/alpha.example/node/tls.pem old.pem
operate 'hotstuff renew'
eventually serves $alpha/production/alpha.example/node/tls.pem
! serves old.pem || fail 'the certificate has not changed'
eventually has_logged 'the new grant is in use'
open_lot first

step 'backup job'
run 'sudo systemctl start hotstuff-backup'
backups=(root/srv/backups/r0/*.backup.gz)
[ ${#backups[@]} -ge 2 ] || fail "the job ran twice, but wrote only: ${backups[*]}"
run "sudo cat ${backups[-1]#root} > job.backup.gz; hotstuff drill job.backup.gz --program /opt/shop/Shop"
check_services ActiveState=active NRestarts=0

step reboot
power_off
boot
wait_for_chain
check_services ActiveState=active NRestarts=0
run 'systemctl is-active hotstuff-backup.timer'
check_lot first
open_lot second

step 'stop beside an open request'
# This upload takes minutes, so the web server uses up the host's shutdown timeout before the replica begins to stop.
printf '%400000s' '{}' > body
curl -sv -m 300 --limit-rate 1k -H 'Expect: 100-continue' --oauth2-bearer "$(cat root/var/lib/hotstuff/node/api.token)" \
  localhost:5000/lots --json @body > logs/request 2>&1 &
eventually grep -qs '100 Continue' logs/request
kill -0 $! || fail 'the request has ended before the stop'
run 'sudo systemctl stop hotstuff hotstuff-signer'
check_services Result=success ExecMainStatus=0 ActiveState=inactive
! has_logged 'did not stop' || fail 'the process exited before its replica had stopped'

step 'install a program that its service cannot read'
run 'sudo chmod 600 /opt/shop/Shop.dll'
! try 'sudo sh /var/lib/hotstuff/install' || fail 'install succeeded, although the service cannot start'
expect 'install: hotstuff does not start'

step 'fix the cause, and install again'
run 'sudo chmod 644 /opt/shop/Shop.dll; sudo sh /var/lib/hotstuff/install'
wait_for_chain
check_lot second
step passed
