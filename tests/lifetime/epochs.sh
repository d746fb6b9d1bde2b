# The steps of an epoch change. The draft passes from owner to owner.

epoch=0

# draft OWNER OPTION...
draft() {
  succeeds "$1" hotstuff epoch draft --genesis genesis.json "${@:2}"
  hold_draft "$1"
}

hold_draft() {
  holder=$1
  draft_file=epoch-$((epoch + 1)).json
  digest=$(found_in_said 'digest:? ([0-9a-f]{64})')
}

hand_draft_to() {
  send "$draft_file" "$holder" "$1"
  holder=$1
}

# approve_with OWNER KEY_FILE [OPTION...]
approve_with() {
  hand_draft_to "$1"
  succeeds "$1" hotstuff epoch approve "$draft_file" --key "$2" --genesis genesis.json --digest "$digest" "${@:3}"
}

approve() {
  local owner
  for owner in "$@"; do
    approve_with "$owner" "$(key_of "$owner")"
  done
}

submit() {
  succeeds "$holder" hotstuff epoch submit "$draft_file" --genesis genesis.json --wait 120s
  adopt_next_epoch
}

adopt_next_epoch() {
  epoch=$((epoch + 1))
  succeeds alpha hotstuff epoch status --genesis genesis.json --genesis-out recent.json --json replicas.json
  adopt_genesis alpha recent.json
}

# change_epoch OPTION...: the honest members decide without the hostile one.
change_epoch() {
  draft alpha "$@"
  approve "${members[@]}"
  submit
}

# adopt_genesis OWNER FILE: everybody's commands use this file from now on. The machines keep theirs.
adopt_genesis() {
  local owner everybody=("${members[@]}" "${observers[@]}" "$hostile" auditor)
  send "$2" "$1" "${everybody[@]}"
  for owner in "${everybody[@]}"; do
    as "$owner" mv "$2" genesis.json
  done
}
