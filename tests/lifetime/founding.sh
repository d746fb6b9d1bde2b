# The first year: the release founds the chain, and this build takes it over.

founders=(alpha beta delta gamma)

found_chain() {
  local owner fingerprint=
  step "found the chain with $release"
  members=(alpha beta delta)
  ledger=version-1
  for owner in "${founders[@]}"; do
    create_member "$owner" --authority
  done
  for owner in "${founders[@]}"; do
    send "$owner.member.json" "$owner" alpha "$hostile"
  done
  fails "$hostile" cat ../alpha/member.key
  # Frequent snapshots make replicas prune blocks, and fetch the state after a short absence.
  succeeds "$hostile" hotstuff member assemble "${founders[@]/%/.member.json}" --chain settlement --snapshot-blocks 200 \
    --typed-format 2
  add_owner auditor
  send genesis.json "$hostile" "${members[@]}" auditor
  as auditor cp genesis.json first-genesis.json
  for owner in "${founders[@]}"; do
    check_offer "$owner" genesis.json
    fingerprint=${fingerprint:-$(found_in_said 'fingerprint: ([0-9A-Z-]+)')}
    provision "$owner" --fingerprint "$fingerprint"
  done
  start "${founders[@]}"
  wait_until_ready "${founders[@]}"
  note_originals
}

begin_business() {
  step 'pay, and keep a receipt'
  start_payer
  subscribe alpha "$work/companies/alpha"
  pay alpha beta invoice-1
  first_payment=$(jq -r .answer.id <<< "$said") first_cents=$last_cents
  jq .receipt <<< "$said" | as alpha tee receipt.json > /dev/null
  send receipt.json alpha auditor
  keep_receipt_of_epoch
  admit_sleeper
  keep_receipt_of_epoch
}

restart_with_this_build() {
  local owner
  step 'stop the chain, and start it with this build'
  ledger=version-2
  tool[auditor]=hotstuff
  for owner in "${founders[@]}"; do
    stop "$owner"
    stop "$owner-signer"
    # The response quota needs the state on disk.
    add_setting "$owner" 'state.store = disk'
    apply_traits "$owner"
    tool["$owner"]=hotstuff program["$owner"]=$ledger
  done
  start "${founders[@]}"
  wait_until_ready "${founders[@]}"
}

upgrade() {
  restart_with_this_build
  launch watcher watch_status
  wait_for_payments
  fill_blocks
  try_operator_commands
  stop "$hostile"
  keep_in_attic
  install_program "$hostile" "$rigged" hotstuff
  add_silent_address
  adopt_new_terms
  check_traits
  back_up alpha
  try_to_rob_alpha
}

adopt_new_terms() {
  step 'move to the formats of this build'
  change_epoch --typed-format 6 --list-owners --machine settlement --response-quota 1GiB --state-machine-version 2
  first_lasting_epoch=$epoch
  keep_receipt_of_epoch
}

# The commands of full blocks are disseminated separately, also on an old chain.
fill_blocks() {
  succeeds "$hostile/production/operator" hotstuff bench --payload 1024 --outstanding 2000 --duration 1s --warmup 0 \
    --genesis genesis.json --client-key client.key --grant client.grant
}
