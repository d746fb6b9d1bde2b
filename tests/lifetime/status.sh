# What "hotstuff status" says, as the auditor sees it.

ask_status() {
  local from
  from=$(now)
  tries auditor hotstuff status --genesis genesis.json --json "${1:-status.json}" || true
  note status "\"from\":$from,\"verdict\":\"$(grep -m 1 -oE '^(Healthy|Degraded|Halted|Unknown)' <<< "$said" || true)\""
}

# status_shows JQ_CONDITION
status_shows() {
  rm -f "$work/auditor/status.json"
  ask_status
  jq -e "$1" "$work/auditor/status.json" > /dev/null 2>&1
}

has_ready_replica() { status_shows "any(.id == ${replica[$1]} and .condition == \"ready\")"; }

# Asks only while payments are overdue, because each start of a program costs CPU time.
watch_status() {
  while sleep 5; do
    [ -n "$(find "$work/books/last-payment" -newermt '15 seconds ago')" ] || ask_status watched.json
  done
}

# Two validators hang, and keep their connections.
event_outage() {
  local frozen=("${pids[${members[1]}]}" "${pids[${members[2]}]}")
  step "${members[1]} and ${members[2]} hang"
  kill -STOP "${frozen[@]}"
  note halted
  # The verdict is Unknown until the other replicas have noticed.
  eventually 'status reports the halt' status_shows 'any(.verdict == "halted")'
  note resuming
  kill -CONT "${frozen[@]}"
}
