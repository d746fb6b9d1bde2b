# The auditor keeps a receipt of each epoch, and of the payments around each disaster. In the end it verifies them all.

receipts=()
declare -A is_lost=() has_receipt=()

# Hands the receipt of the last response to the auditor.
file_receipt() {
  local name=receipt-${#receipts[@]}.json
  as auditor jq .receipt <<< "$said" | as auditor tee "$name" > /dev/null
  receipts+=("$name")
}

read_with_receipt() {
  api alpha 200 /positions
  file_receipt
}

keep_receipt_of_epoch() {
  [ -z "${has_receipt[$epoch]:-}" ] || return 0
  read_with_receipt
  [ "$(jq .receipt.epoch <<< "$said")" = "$epoch" ] || fail "the receipt is not from epoch $epoch: $said"
  has_receipt[$epoch]=1
}

# lose_receipts_above HEIGHT
lose_receipts_above() {
  local name
  for name in "${receipts[@]}"; do
    (($(as auditor jq .height "$name") <= $1)) || is_lost[$name]=1
  done
}

# judge RECEIPT GENESIS: without remembered epochs, so that only the genesis file counts.
judge() { tries auditor env HOTSTUFF_EPOCHS_DIRECTORY=off hotstuff verify "$1" --genesis "$2"; }

verify_kept_receipts() {
  local name
  ((${#has_receipt[@]} == epoch + 1)) || fail "of $((epoch + 1)) epochs, only these have a receipt: ${!has_receipt[*]}"
  for name in "${receipts[@]}"; do
    judge "$name" first-genesis.json || fail "the first genesis file rejects $name: $said"
    if [ -n "${is_lost[$name]:-}" ]; then
      ! judge "$name" genesis.json || fail "the last genesis file accepts the lost $name: $said"
      found_in_said '(a restore has lost|two conflicting histories)' > /dev/null
    elif as auditor jq -e .time "$name" > /dev/null; then
      judge "$name" genesis.json || fail "the last genesis file rejects $name: $said"
      says "alpha (${company[alpha]})"
    else
      # The release's chain has an old typed format, in which receipts end with their keys.
      (($(as auditor jq .epoch "$name") < first_lasting_epoch)) || fail "$name has no time"
      judge "$name" genesis.json || says 'are retired'
    fi
  done
  step "verified ${#receipts[@]} receipts, of which restores have lost ${#is_lost[@]}"
}
