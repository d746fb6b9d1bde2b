# The keys, addresses and data directories with which the chain was founded.

# A directory that is moved keeps its inode and its time of birth.
marks_of() {
  find "$work/$1" -name '*.key' -type f -exec sha256sum {} + | cut -d ' ' -f 1
  stat -c 'directory %i %w' "$work/$1/machine/node/data"
  printf '%s\n' "${host[$1]}" "${address[$1]}"
}

note_originals() {
  local owner
  for owner in "${founders[@]}"; do
    marks_of "$owner"
  done > "$work/originals"
  jq -r '(.validators[], .limits) | .. | strings | select(test("^[0-9a-f]{64}$|[.]test$"))' "$work/auditor/first-genesis.json" >> "$work/originals"
}

# The restores have replaced everything else.
event_retire() {
  local owner
  for owner in "${members[@]}"; do
    [[ " ${founders[*]} " != *" $owner "* ]] || [ -n "${authority[$owner]:-}" ] || run_event "key:$owner"
  done
  step 'no original key, address or data directory is in use'
  succeeds alpha hotstuff epoch status --genesis genesis.json --out present.json
  {
    for owner in "${members[@]}" "${observers[@]}"; do
      marks_of "$owner"
    done
    # An owner's id is its first key, so the list of owners is left out.
    jq -r 'del(.. | .owners?) | .. | strings' "$work/alpha/present.json"
  } > "$work/in-use"
  ! said=$(grep -xFf "$work/originals" "$work/in-use") || fail "still in use: $said"
  # Retired keys could have forged the first receipt, so only the first genesis file accepts it.
  fails auditor hotstuff verify receipt.json --genesis genesis.json
  says 'are retired'
}
