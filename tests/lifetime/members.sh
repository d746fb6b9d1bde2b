# Members and observers join and leave.

newcomers=(epsilon zeta eta theta iota kappa)

# create_member OWNER [--authority]
create_member() {
  add_owner "$1"
  new_host "$1"
  succeeds "$1" hotstuff member create "$1" --host "${host[$1]}" --base-port "$port" "${@:2}"
  [ -z "${2:-}" ] || company[$1]=$(as "$1" jq -r .authority "$1.member.json")
}

# check_offer OWNER FILE
check_offer() {
  succeeds "$1" hotstuff member check "$2"
  replica[$1]=$(found_in_said 'replica-([0-9]+)\.key')
}

# draft_admission OWNER OPTION...
draft_admission() {
  send "$1.member.json" "$1" alpha
  send genesis.json alpha "$1"
  draft alpha --add-member "$1.member.json" "${@:2}"
  send "$draft_file" alpha "$1"
  check_offer "$1" "$draft_file"
  says "digest: $digest"
  provision "$1" --epoch "$draft_file" --fingerprint "$digest"
}

event_join() {
  local owner=${newcomers[0]}
  newcomers=("${newcomers[@]:1}")
  step "$owner joins"
  create_member "$owner" --authority
  draft_admission "$owner"
  # One owner alone invites nobody, and two only announce the change.
  approve alpha
  fails alpha hotstuff epoch submit "$draft_file" --genesis genesis.json
  says 'once it is submitted with 2 approvals'
  approve "${members[1]}"
  fails "$holder" hotstuff epoch submit "$draft_file" --genesis genesis.json
  says "r${replica[$owner]} may follow the chain now"
  start "$owner"
  members+=("$owner")
  approve "${members[@]:2}"
  eventually "$owner follows the chain" follows "$owner"
  submit
  wait_until_ready "$owner"
  trade_with_alpha "$owner"
}

# A new replica has blocks only once the others have accepted its connections.
follows() {
  responds "$1" && succeeds "$1" hotstuff epoch status --genesis genesis.json --epoch "$draft_file" --json followers.json &&
    jq -e 'any(.followers[]; .height > 0)' "$work/$1/followers.json" > /dev/null
}

event_leave() {
  pick "${members[@]:1}"
  local owner=${1:-$picked}
  step "$owner leaves"
  rm "$work/companies/$owner"
  change_epoch --remove-member "$owner.member.json"
  eventually "$owner may be switched off" may_be_switched_off
  crash "$owner" "$owner-signer"
  copy_archives "$owner"
  mapfile -t members < <(printf '%s\n' "${members[@]}" | grep -vx "$owner")
  pass_on_trait "$owner"
}

may_be_switched_off() { succeeds alpha hotstuff epoch status --genesis genesis.json && [[ $said == *'may be switched off'* ]]; }

event_observer() {
  local owner=observer-${#observers[@]}
  step "$owner joins"
  admit_observer "$owner"
  observers+=("$owner")
  send genesis.json alpha "$owner"
  start "$owner"
  wait_until_ready "$owner"
}

admit_observer() {
  create_member "$1"
  draft_admission "$1" --as-observers
  approve "${members[@]}"
  submit
}
