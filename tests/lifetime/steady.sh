# Steady load on a state of constant size: 20 payments per second, each of which is deleted again, while twelve days pass.

run_steadily() {
  local begin leaps=0
  restart_with_this_build
  adopt_new_terms
  step "pay for $1 minutes"
  start_payer --lanes 20 --delete
  subscribe alpha "$work/companies/alpha"
  begin=$SECONDS
  while ((SECONDS < begin + $1 * 60)); do
    sleep 10
    take_sample >> "$work/books/samples"
    if ((SECONDS > begin + (leaps + 1) * 60)); then
      let_pass $((12 * day / $1))
      leaps=$((leaps + 1))
    fi
  done
  stop payer
  node "$parts/steady.mjs" "$work/books" "$work/steady.csv" || local is_rising=true
  (cd "$work" && gnuplot "$parts/steady.gnuplot")
  step "the samples are in $work/steady.csv, and their plot is steady.png"
  [ -z "${is_rising:-}" ] || exit 1
}

take_sample() {
  local owner feed replicas=()
  # The feed's oldest changes are gone once it has its full size.
  feed=$(curl -s -m 1 -o /dev/null -w '%{http_code}' --limit-rate 1k -H "Authorization: Bearer $(token_of alpha)" \
    "$(api_of alpha)/changes?after=0" || true)
  for owner in "${founders[@]}"; do
    is_running "$owner" || fail "$owner has exited"
    replicas+=("\"$owner\":{$(resources_of "$owner")}")
  done
  (IFS=, && echo "{\"at\":$(now),\"clock\":$clock,\"feedStatus\":\"$feed\",\"replicas\":{${replicas[*]}}}")
}

# Files can vanish while they are counted.
resources_of() {
  printf '"memory":%s,"data":%s,"files":%s' \
    "$(awk '/^VmRSS/ { print $2 / 1024 }' "/proc/${pids[$1]}/status")" \
    "$(du -sk "$work/$1/machine/node/data" 2> /dev/null | awk '{ print $1 / 1024 }')" \
    "$(as "$1" ls -U "/proc/${pids[$1]}/fd" 2> /dev/null | wc -l)"
}
