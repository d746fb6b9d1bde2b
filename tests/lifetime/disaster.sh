# All validators are lost, and are restored at new addresses from the last backup, the copies of the archives and any observer.

restores=0
declare -A restore_ids

addresses_of() {
  local owner entries=()
  for owner in "$@"; do
    entries+=("${replica[$owner]}=${host[$owner]}")
  done
  (IFS=, && echo "${entries[*]}")
}

event_restore() {
  local validators=("${members[@]}" "$hostile") keeps_observers=false owner
  step 'all validators are lost'
  if by_chance; then back_up alpha; fi
  if ((${#observers[@]} > 0)) && by_chance; then keeps_observers=true; fi
  lose_validators

  for owner in "${validators[@]}"; do
    new_host "$owner"
  done
  succeeds alpha hotstuff addresses --genesis genesis.json --move "$(addresses_of "${validators[@]}")" --out moved.json
  adopt_genesis alpha moved.json
  combine_copies
  restore_ids=()
  for owner in "${members[@]}"; do
    destroy_machine "$owner"
    provision "$owner"
    restore_data "$owner"
  done
  for owner in "${observers[@]}"; do
    stop "$owner"
    deliver_genesis "$owner"
    $keeps_observers || { as "$owner" rm -r machine/node/data && restore_data "$owner"; }
  done
  salvage
  start_silence
  note resuming
  start "${members[@]}" "${observers[@]}"
  return_with_lost_blocks
  adopt_restored_epoch
  rejoin_with_empty_disk
  back_up alpha
}

# The payments after the last copy are lost, unless an observer has them. Sets $least_height, which the restore must keep.
lose_validators() {
  pay alpha "${members[1]}"
  least_height=$(jq .receipt.height <<< "$said")
  file_receipt
  eventually 'an archive has that payment' is_archived
  drill
  $keeps_observers || begin_lost_epoch
  wait_for_payments
  read_with_receipt
  if $keeps_observers; then
    pay alpha "${members[1]}"
    least_height=$(jq .receipt.height <<< "$said")
    eventually 'the observer has that payment' status_shows "any(.id == ${replica[${observers[0]}]} and .height >= $least_height)"
  fi
  # Each command of the restore would wait for a silent address, which only makes the test longer.
  crash "${validators[@]}" "${validators[@]/%/-signer}" silence
  note halted
  ask_status
  restores=$((restores + 1))
}

drill() {
  succeeds alpha hotstuff drill "$work/vault/last.backup" "${archives[@]}" --genesis genesis.json --program "$work/opt/$ledger/Settlement"
  (($(found_in_said 'would succeed up to height ([0-9]+)') >= least_height)) || fail "the drill gives up height $least_height: $said"
}

# No copy has this epoch, so the salvage uses its number again. The hostile member keeps its disk.
begin_lost_epoch() {
  step 'an epoch begins that no copy has'
  # The copies are not updated any more, so the restore loses this read.
  read_with_receipt
  draft alpha --sessions $((9000 + epoch))
  approve "${members[@]}"
  succeeds "$holder" hotstuff epoch submit "$draft_file" --genesis genesis.json --wait 120s
  eventually "$hostile is in that epoch" status_shows "any(.id == ${replica[$hostile]} and .condition == \"ready\")"
  rm "$work"/*/"$draft_file"
}

# An archive is about a second behind.
is_archived() {
  copy_archives "${observers[@]}" "${members[@]}"
  tries alpha hotstuff restore "$work/vault/last.backup" "${archives[@]}" --genesis genesis.json --dry-run &&
    [[ $said == *": epoch $epoch, view "* ]] && (($(kept_height) >= least_height))
}

kept_height() { found_in_said 'All commands up to height ([0-9]+)'; }

combine_copies() {
  local keeper=alpha options=() owner
  if $keeps_observers; then
    keeper=${observers[0]}
    options=(--key "$(key_of "$keeper")")
    for owner in "${observers[@]:1}"; do
      stop "$owner"
      cp -a "$work/$owner/machine/node/data" "$work/$keeper/data-of-$owner"
      chown -R "$(user_of "$keeper")" "$work/$keeper/data-of-$owner"
      options+=("data-of-$owner")
    done
    options+=(--from "${replica[$keeper]}")
  fi
  as "$keeper" rm -f latest.backup
  succeeds "$keeper" hotstuff restore "$work/vault/last.backup" "${archives[@]}" "${options[@]}" --genesis genesis.json --save latest.backup
  announcement=$(found_in_said '(The chain will continue from block [^.]*)')
  (($(kept_height) >= least_height)) || fail "the restore gives up height $least_height, which has survived: $said"
  lose_receipts_above "$(kept_height)"
  note restored "\"height\":$(kept_height)"
  step "$announcement"
  as "$keeper" find . -maxdepth 1 -name 'data-of-*' -exec rm -r {} +
  send latest.backup "$keeper" "${members[@]}" "${observers[@]}"
}

restore_data() {
  succeeds "$1" hotstuff restore latest.backup --genesis genesis.json --data machine/node/data --lost-chain
  says "$announcement"
  restore_ids["$1"]=$(found_in_said 'The id of this restore is ([0-9a-f-]+)')
}

salvage() {
  local owner named=()
  for owner in "${!restore_ids[@]}"; do
    named+=(--restored "${restore_ids[$owner]}")
  done
  succeeds alpha hotstuff epoch salvage --genesis genesis.json --backup latest.backup "${named[@]}"
  hold_draft alpha
  for owner in "${members[@]}"; do
    approve_with "$owner" "$(key_of "$owner")" --restored "${restore_ids[$owner]}"
  done
  says 'all later blocks are lost'
  for owner in "${!restore_ids[@]}"; do
    hand_draft_to "$owner"
    succeeds "$owner" hotstuff restore --salvage "$draft_file" --genesis genesis.json --data machine/node/data
  done
}

adopt_restored_epoch() {
  wait_until_ready "${members[@]}" "${observers[@]}"
  adopt_next_epoch
  deliver_genesis "${members[@]}" "${observers[@]}"
}
