# Three honest members differ from the others: one is distant, one has its keys in secret volumes, and one has two addresses.
# Each trait begins with the upgrade.

declare -A owner_with=([distance]=delta [links]=alpha [addresses]=beta)

drop_traits() { owner_with=(); }

# has OWNER TRAIT
has() { [ "${owner_with[$2]:-}" = "$1" ]; }

# Prepares a machine for its next start.
apply_traits() {
  # The round trip to every other replica is that of 100 ms each way.
  ! has "$1" distance || add_setting "$1" 'consensus.test-delay = 200 ms'
  ! has "$1" links || mount_secrets "$1"
}

# pass_on_trait OWNER: the member without a trait takes that of one that has left.
pass_on_trait() {
  local heir
  for heir in "${members[@]}"; do
    [[ " ${owner_with[*]} " != *" $heir "* ]] || continue
    if has "$1" distance; then
      owner_with[distance]=$heir
      apply_traits "$heir"
      install_program "$heir" "$ledger"
    elif has "$1" addresses; then
      owner_with[addresses]=$heir
      event_move "$heir"
    fi
  done
}

check_traits() {
  check_distance "${owner_with[distance]}"
  check_links "${owner_with[links]}"
  check_addresses "${owner_with[addresses]}"
}

# A node logs its changed settings at each start.
check_distance() {
  is_running "$1" || fail "the distant replica of $1 does not run"
  has_since "$work/logs/$1.log" "${log_size_at_start[$1]}" 'test-delay = "?200' || fail "the replica of $1 is not distant"
}
