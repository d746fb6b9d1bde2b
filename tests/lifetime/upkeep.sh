# What happens to one owner's keys, machine and disks.

# The authority keys that have replaced the first ones.
declare -A authority=()

event_key() {
  pick "${members[@]}"
  local owner=${1:-$picked} key old new
  step "$owner replaces the keys of its replica and its authority"
  key=$(key_of "$owner") old=${authority[$owner]:-${company[$owner]}}
  [ "$owner" != "$hostile" ] || remember_and_restart
  succeeds "$owner" hotstuff client-key new-authority.key
  new=$(found_in_said 'public key: ([0-9a-f]{64})')
  draft "$owner" --rotate "${replica[$owner]}" --replace-authority "$owner=$new"
  approve_with "$owner" "$key.next"
  approve "${members[@]}"
  [ "$owner" != "$hostile" ] || approve "$hostile"
  deliver "$owner" "$key.next" signer
  succeeds "$owner" hotstuff renew production --authority new-authority.key --replaces "$old"
  deliver "$owner" "production/${host[$owner]}/node/client.grant" node
  submit
  if has "$owner" links; then
    # Only the new keys can sign a status in this epoch.
    eventually "$owner uses its new keys" has_ready_replica "$owner"
    update_volume "$owner" signer mv "$key.next" "$key"
  else
    eventually "$owner uses its new keys" test ! -e "$work/$owner/machine/signer/$key.next"
  fi
  as "$owner" mv "$key.next" "$key"
  as "$owner" mv new-authority.key authority.key
  as "$owner" find . \( -name member.key -o -name "$key.epoch-*" \) -not -path './attic/*' -delete
  authority[$owner]=$new
}

event_move() {
  pick "${members[@]}"
  local owner=${1:-$picked} old old_address new
  old=${host[$owner]} old_address=${address[$owner]}
  new_host "$owner"
  new=${host[$owner]}
  step "$owner moves to $new"
  stop "$owner" "$owner-signer"
  [ "$owner" != "$hostile" ] || keep_in_attic "$old_address"
  find "$work/$owner/machine" \( -name replica.conf -o -name signer.options \) \
    -exec sed -i "s/\b${old_address//./\\.}\b/${address[$owner]}/g" {} +
  as "$owner" find production/operator -name node.address -exec sed -i "s/\b${old//./\\.}\b/$new/g" {} +
  succeeds "$owner" hotstuff certificate "$new" --ca production/operator/ca.key
  as "$owner" mv "production/$old" "production/$new"
  as "$owner" cp "$new.pem" "production/$new/node/tls.pem"
  deliver "$owner" "$new.pem" node tls.pem
  deliver "$owner" "$new.key" node tls.key
  as "$owner" rm "$new".{pem,key}
  add_setting "$owner" "moved-to = \"$new\""
  start "$owner"
  wait_until_ready "$owner"
  wait_for_payments
  change_epoch --move "${replica[$owner]}=$new"
  as "$owner" sed -i /moved-to/d machine/node/replica.conf
  deliver_genesis "$owner"
}

event_disk() {
  pick "${members[@]}"
  local owner=${1:-$picked}
  step "$owner loses its disk"
  crash "$owner" "$owner-signer"
  as "$owner" rm -r machine/node/data
  as "$owner" find machine/signer/signer -mindepth 1 -delete
  deliver_genesis "$owner"
  # The command needs a quorum, and the hostile replica may not seem ready at first.
  if by_chance; then eventually "$owner is seeded" seed_from_vault "$owner"; fi
  start "$owner"
  wait_until_ready "$owner"
}

# The backup may be years old. Once the keys that signed it are retired, it proves nothing, and another member takes a new one.
seed_from_vault() {
  tries "$1" hotstuff restore "$work/vault/last.backup" --genesis genesis.json --data machine/node/data && return
  if [[ $said == *'are retired'*'add a newer backup'* ]]; then
    back_up "$(printf '%s\n' "${members[@]}" | grep -vxm 1 "$1")"
  fi
  return 1
}

event_archive() {
  pick "${members[@]}"
  local owner=${1:-$picked} size
  step "the archive's disk of $owner fills up"
  size=$(size_of "$work/logs/$owner.log")
  fails "$owner" cp /dev/zero archive/ballast
  eventually "$owner warns of its archive" has_since "$work/logs/$owner.log" "$size" 'cannot be written'
  wait_for_payments
  eventually "$owner is still ready" has_ready_replica "$owner"
  as "$owner" rm archive/ballast
  eventually "the archive of $owner continues" has_since "$work/logs/$owner.log" "$size" 'has space again'
}
