# What the hostile member tries. Besides, its replica misbehaves all the time: see HostileReplica.cs.

# The addresses of the machines in the folder "attic".
attic=()

try_operator_commands() {
  as alpha cp production/operator/ca.pem alpha-ca.pem
  send alpha-ca.pem alpha "$hostile"
  fails "$hostile/production/operator" hotstuff pbm "${host[alpha]}:$((port + 400))" --trust ../../alpha-ca.pem "${operator[@]}" hotstuff kill
  says 'closed the connection'
  operate "$hostile" hotstuff pause
  wait_for_payments
  operate "$hostile" hotstuff resume
}

try_to_rob_alpha() {
  step "$hostile cannot move or see alpha's money, take its idempotency keys, revoke its keys or stop its node"
  succeeds "$hostile" curl -s -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $(token_of "$hostile")" \
    --json "$(payment "$hostile" 1)" "$(api_of alpha)/payments"
  says 401
  api "$hostile" 409 /payments "$(payment beta "$first_cents")" invoice-1
  api "$hostile" 403 "/payments/$first_payment"
  give_credit alpha "$hostile" $((rigged_cents - 1))
  pay "$hostile" alpha invoice-2
  pay alpha beta invoice-2

  as alpha cp machine/node/client.grant service.grant
  send service.grant alpha "$hostile"
  become_administrator
  try_to_revoke
  says 'only its administrators can revoke it'
  fails "$hostile/production/operator" hotstuff pbm "${host[alpha]}:$((port + 400))" --trust ../../alpha-ca.pem "${operator[@]}" hotstuff kill
  says 'closed the connection'
}

become_administrator() {
  succeeds "$hostile" hotstuff grant "${authority[$hostile]:-${company[$hostile]}}" --authority authority.key --name admin \
    --rights administer --until 2099-01-01 --genesis genesis.json
}

try_to_revoke() { fails "$hostile" hotstuff revoke service.grant --client-key authority.key --grant admin.grant --genesis genesis.json; }

# plot OPTION...: drafts, approves and submits a change alone.
plot() {
  as "$hostile" rm -rf plot
  succeeds "$hostile" hotstuff epoch draft --genesis genesis.json --out plot/draft.json "$@"
  succeeds "$hostile" hotstuff epoch approve plot/draft.json --key "$(key_of "$hostile")" --yes
  fails "$hostile" hotstuff epoch submit plot/draft.json --genesis genesis.json
  says "1 of ${#members[@]} required approvals"
}

event_plot() {
  step "$hostile submits a draft with three more replicas of its own"
  plot --add 3 --hosts 127.0.250.1,127.0.250.2,127.0.250.3 --base-port "$port"
}

# try_to_hide_a_change OPTION...: passes its own file off as the honest draft with these options.
try_to_hide_a_change() {
  plot "$@" --authorities "${authority[$hostile]:-${company[$hostile]}}"
  as "$hostile" cp plot/draft.json forged.json
  send forged.json "$hostile" alpha
  succeeds alpha hotstuff epoch review forged.json --genesis genesis.json
  says 'becomes the only authority'
  says 'alpha loses its authority'
  fails alpha hotstuff epoch approve forged.json --key "$(key_of alpha)" --genesis genesis.json --digest "$digest"
  says 'nothing was signed'
  rm "$work"/{alpha,"$hostile"}/forged.json
}

# keep_in_attic [ADDRESS]: copies the stopped machine, with its disk and its keys.
keep_in_attic() {
  as "$hostile" mkdir -p attic
  as "$hostile" cp -a machine "attic/${#attic[@]}"
  attic+=("${1:-${address[$hostile]}}")
}

remember_and_restart() {
  stop "$hostile"
  keep_in_attic
  start "$hostile"
  wait_until_ready "$hostile"
}

start_ghost() {
  launch ghost become "$hostile/attic/$1/node" "$work/opt/$rigged/Settlement" --urls "http://${attic[$1]}:$((port + 490))" --Seed "$dice"
  eventually 'the old machine has started' ghost_has_started "$1"
}

ghost_has_started() { has_exited ghost || (: < "/dev/tcp/${attic[$1]}/$((port + 200))") 2> /dev/null; }

event_relapse() {
  pick "${!attic[@]}"
  step "$hostile brings back the disk and the keys that it had at ${attic[picked]}"
  [ "${attic[picked]}" != "${address[$hostile]}" ] || stop "$hostile"
  start_ghost "$picked"
  for _ in 1 2 3; do wait_for_payments; done
  crash ghost
  is_running "$hostile" || start "$hostile"
  wait_until_ready "$hostile"
}

# Its disk has survived the loss of all validators, with the blocks that the others give up.
return_with_lost_blocks() {
  keep_in_attic "127.0.$((${index[$hostile]} + 1)).$((${hosts_used[$hostile]} - 1))"
  destroy_machine "$hostile"
  provision "$hostile"
  program["$hostile"]=$rigged
  as "$hostile" cp -a "attic/$((${#attic[@]} - 1))/node/data" machine/node
  start "$hostile"
  eventually "$hostile responds" responds "$hostile"
}

rejoin_with_empty_disk() {
  wait_for_payments
  crash "$hostile"
  as "$hostile" rm -r machine/node/data
  deliver_genesis "$hostile"
  start "$hostile"
  wait_until_ready "$hostile"
}

has_stored() { as "$hostile" grep -rqaF "\"cents\":$1}" machine/node/data; }

# Its machine keeps running for as long as it can.
event_expel() {
  step "$hostile gains nothing from its rigged ledger, and is removed without its consent"
  api "$hostile" 409 /payments "$(payment alpha "$rigged_cents")"
  become_administrator
  pay alpha "${members[1]}"
  eventually "$hostile has stored a payment of the others" has_stored "$last_cents"
  change_epoch --remove-member "$hostile.member.json"
  pay alpha "${members[1]}"
  try_to_revoke
  says 'no authority of this epoch'
  wait_for_payments
  ! has_stored "$last_cents" || fail "$hostile still gets the payments of the others"
}

check_attacks() {
  local act count
  for act in 'misbehaved .* in epoch [1-9]' 'delayed a proposal' 'flooded its peers' 'flooded the chain'; do
    count=$(grep -c "$act" "$work/logs/$hostile.log") || fail "the log of $hostile lacks '$act'"
    echo "$hostile ${act% .\**} $count times"
  done
}
