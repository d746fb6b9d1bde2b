# Collects what the chain says about itself in the folder "books", and compares it with the journal.

close_books() {
  local height owner
  wake_sleeper
  step 'close the books'
  stop payer
  crash watcher
  pay alpha beta
  height=$(jq .receipt.height <<< "$said")
  eventually 'the subscriber has the last payment' has_received alpha "$last_cents"
  eventually "the sleeper's subscriber has the last payment" has_received sleeper "$last_cents"
  eventually 'all replicas have executed it' status_shows "map(select(.height >= $height and .id != ${replica[$hostile]})) | length == $((${#members[@]} + ${#observers[@]} + 1))"
  for owner in "${members[@]}" "${observers[@]}" sleeper; do
    operate "$owner" --json inspect rows positions -n 1000
    echo "$said" > "$work/books/positions-$owner"
  done

  back_up alpha
  succeeds auditor hotstuff inspect "$work/vault/last.backup" --genesis genesis.json --program "$work/opt/$ledger/Settlement" --export state
  verify_receipts
  verify_kept_receipts
  # An archive is about a second behind, and a node completes it when it stops.
  stop alpha
  copy_archives "${observers[@]}" "${members[@]:1}" alpha
  succeeds auditor hotstuff audit "${archives[@]}" --genesis genesis.json --program "$work/opt/$ledger/Settlement" --min-height "$height" --export audit
  cp "$work/auditor/state" "$work/books"
  # Most of the export is the hostile member's junk.
  grep -F '"Pay"' "$work/auditor/audit" > "$work/books/audit"
  check_attacks
  node "$parts/verdict.mjs" "$work/books" || fail 'the chain and the books differ'
  step "passed: the chain kept its books until year $((clock / year + 1)) and epoch $epoch"
}

verify_receipts() {
  # The keys that signed the first receipt are retired, so remembered epochs would not confirm it.
  succeeds auditor env HOTSTUFF_EPOCHS_DIRECTORY=off hotstuff verify receipt.json --genesis first-genesis.json
  says "\"payer\":\"${company[alpha]}\",\"payee\":\"${company[beta]}\",\"cents\":$first_cents"
  as auditor jq '.height += 1' receipt.json | as auditor tee altered.json > /dev/null
  fails auditor hotstuff verify altered.json --genesis first-genesis.json
  says 'proves nothing'

  api alpha 200 "/payments/$first_payment"
  jq .receipt <<< "$said" | as alpha tee statement.json > /dev/null
  send statement.json alpha auditor
  succeeds auditor hotstuff verify statement.json --genesis first-genesis.json
  says "\"cents\":$first_cents"
  says "of epoch $epoch"
}
