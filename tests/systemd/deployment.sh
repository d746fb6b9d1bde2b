# shellcheck shell=bash disable=SC2154
# Follows docs/deploy/several-owners.md. Then: renewal, backup, reboot, stop, and an installation that must fail.
# shellcheck source=/dev/null
source "$repository/tests/systemd/consortium.sh"

serves() { [ "$(openssl s_client -connect alpha.example:8080 < /dev/null 2> /dev/null | openssl x509)" = "$(cat "$1")" ]; }
open_lot() { call alpha /lots --json "{\"item\":\"$1\",\"leastCents\":1,\"seconds\":3600}" | jq -r .id > "lot-$1"; }
check_lot() { [ "$(call alpha "/lots/$(cat "lot-$1")" | jq -r .item)" = "$1" ] || fail "the $1 lot is lost"; }

deploy_consortium packages

step renewal
cp "$alpha/production/alpha.example/node/tls.pem" old.pem
operate 'hotstuff renew'
eventually serves "$alpha/production/alpha.example/node/tls.pem"
! serves old.pem || fail 'the certificate has not changed'
eventually has_logged 'the new grant is in use'
open_lot first

step 'backup job'
back_up_and_drill
check_services ActiveState=active NRestarts=0

step reboot
reboot_machine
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
