# The order of the events. The event NAME is the function event_NAME, and NAME:OWNER chooses whom it befalls.

plan_short_life() { events=(rules year key:alpha relapse restore join expel); }

# plan_life SEED
plan_life() {
  local left=(year{,,,,,,,,,} {key,move,disk,archive,outage,member,member,observer,rules,restore,plot,relapse}{,} key:gamma move:gamma) members=0
  seed_dice "$1"
  events=()
  while ((${#left[@]} > 0)); do
    roll ${#left[@]}
    events+=("${left[rolled]}")
    left=("${left[@]:0:rolled}" "${left[@]:rolled+1}")
    # Members join and leave in turn, because fewer than four replicas tolerate no hostile one.
    if [ "${events[-1]}" = member ]; then
      if ((members++ % 2 == 0)); then events[-1]='join'; else events[-1]='leave'; fi
    fi
  done
  events+=(join expel retire)
}

check_plan() {
  local event
  for event in "${events[@]}"; do
    declare -F "event_${event%%:*}" > /dev/null || fail "there is no event '$event'"
  done
}

count_planned() { printf '%s\n' "${events[@]}" | grep -cE "^$1(:|$)" || true; }
is_planned() { [ "$(count_planned "$1")" != 0 ]; }

run_event() {
  local words
  IFS=: read -ra words <<< "$1"
  "event_${words[0]}" "${words[@]:1}"
  check_traits
  wait_for_payments
  keep_receipt_of_epoch
}
