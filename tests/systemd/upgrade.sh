# shellcheck shell=bash disable=SC2154
# A consortium that the last release has deployed follows docs/reference/compatibility.md: it upgrades, rolls back,
# upgrades again, and moves to the latest typed format. All members open lots meanwhile, and each lot must exist exactly once.
# shellcheck source=/dev/null
source "$repository/tests/systemd/consortium.sh"

members=(alpha "${others[@]}")
version_in() { basename "$1"/HotStuff.Hosting.*.nupkg .nupkg | cut -d . -f 3-; }
old=$(version_in released/packages) new=$(version_in packages)

# open_lot MEMBER N
open_lot() {
  call "$1" /lots -H "Idempotency-Key: $2" --json "{\"item\":\"$1-$2\",\"leastCents\":1,\"seconds\":5}" -o "response-$1" 2>> "calls-$1"
}

# Each request is repeated later, so that retries also reach another version than their first attempt.
keep_sending() {
  local n
  for ((n = 1; ; n++)); do
    [ -f sending ] || return 0
    until open_lot "$1" $n && printf '%s\n' "$(< "response-$1")" >> "responses-$1"; do sleep 1; done
    until open_lot "$1" $(((n + 1) / 2)); do sleep 1; done
    sleep 0.5
  done
}

sent_by() { wc -l < "responses-$1"; }
has_sent() { [ "$(sent_by "$1")" -ge "$2" ]; }
has_exited() { ! kill -0 "$1" 2> /dev/null; }

# check_chain VERSION...: those of the replicas, in their order. A manual start resets NRestarts, so every step checks it.
check_chain() {
  local name
  for name in "${members[@]}"; do eventually has_sent "$name" $(($(sent_by "$name") + 3)); done
  wait_for_chain
  run 'hotstuff status --json status.json'
  [ "$(jq -r '[.. | .version? | strings | split("+")[0]] | join(" ")' "$alpha/status.json")" = "$*" ] || fail "the versions are not $*"
  check_services ActiveState=active NRestarts=0
}

use_new_packages() {
  cp -r --no-preserve=mode packages/. root/home/user/shop/packages
  run "sed -i '/\"HotStuff\./s/\"$old\"/\"$new\"/' */*.csproj" shop
}

move_to_latest_format() {
  local digest name
  run 'hotstuff status'
  run "$(grep '^  hotstuff epoch draft' logs/alpha)"
  digest=$(grep digest logs/alpha | grep -oE -m 1 '[0-9a-f]{64}')
  for name in "${others[@]}"; do
    other "$name" epoch approve "$work/$alpha/epoch-1.json" --genesis genesis.json --key "$work/$name"/replica-?.key --digest "$digest"
  done
  operate 'epoch submit'
  operate 'epoch status'
  run 'hotstuff status'
  ! grep -q 'epoch draft' logs/alpha || fail 'status still advises a draft'
}

check_lots() {
  local acknowledged
  acknowledged=$(jq -r '"\(.id) \(.item)"' responses-* | sort)
  [ "$(call alpha "/lots/{$(jq -rs 'map(.id) | join(",")' responses-*)}" | jq -r '"\(.id) \(.item)"' | sort)" = "$acknowledged" ] ||
    fail 'the state lacks an acknowledged lot'
  run 'sudo systemctl stop hotstuff'
  run 'sudo hotstuff audit /srv/archive/r0 --genesis genesis.json --program /opt/shop/Shop --export audit.jsonl'
  # The manual's first request has opened the vase.
  [ "$(jq -r 'select(.name == "OpenLot") | .rows[]?.row | select(.item != "vase") | "\(.id) \(.item)"' "$alpha/audit.jsonl" | sort)" \
    = "$acknowledged" ] || fail 'the archive has other lots than the members have opened'
}

manual=released/docs deploy_consortium released/packages
senders=()
touch sending
for name in "${members[@]}"; do
  touch "responses-$name"
  keep_sending "$name" &
  senders+=($!)
done
check_chain "$old" "$old" "$old" "$old"

step 'upgrade alpha'
use_new_packages
operate 'cp -aT' shop
operate 'tool update' shop
check_chain "$new" "$old" "$old" "$old"
back_up_and_drill

step 'upgrade the others'
for name in "${others[@]}"; do
  stop_other "$name"
  start_other "$name"
  eventually call "$name" /health -o /dev/null 2> /dev/null
  wait_for_chain
done
back_up_and_drill
check_chain "$new" "$new" "$new" "$new"

step 'roll alpha back'
follow reference/compatibility.md 'allow-downgrade' shop
wait_for_chain
run 'hotstuff drill job.backup.gz --program /opt/shop/Shop'
back_up_and_drill
check_chain "$old" "$new" "$new" "$new"

step 'upgrade alpha again'
operate 'tool update' shop
check_chain "$new" "$new" "$new" "$new"

step 'move to the latest typed format'
move_to_latest_format
back_up_and_drill
check_chain "$new" "$new" "$new" "$new"

step reboot
reboot_machine
check_chain "$new" "$new" "$new" "$new"

step 'check the lots'
rm sending
for sender in "${senders[@]}"; do eventually has_exited "$sender"; done
check_lots
step "passed with $(cat responses-* | wc -l) lots"
