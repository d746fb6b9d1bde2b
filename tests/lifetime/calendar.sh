# The clock that all owners share, and the certificates and grants that expire by it.

day=86400
year=$((366 * day))

write_clock() {
  clock=$1
  echo "+$clock" > "$work/clock.new"
  chmod 644 "$work/clock.new"
  mv "$work/clock.new" "$work/clock"
  # Timers keep their pace. The dynamic loader expands $LIB.
  # shellcheck disable=SC2016
  fake_time=('LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1' FAKETIME_TIMESTAMP_FILE="$work/clock" FAKETIME_CACHE_DURATION=1
    FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 NO_FAKE_STAT=1)
}

# let_pass SECONDS: a request identifier lasts for a day, so the payer retries nothing while the file "leaping" exists, or across it.
let_pass() {
  touch "$work/leaping"
  wait_for_payments
  write_clock $((clock + $1))
  # libfaketime reads the clock's file again after one to two seconds.
  sleep 2
  wait_for_payments
  rm "$work/leaping"
}

# Everything is issued between two years, for 365 days, or renewed three weeks earlier, for 375. So it expires in a year's last three weeks.
event_year() {
  local owner
  local -A size=()
  step "year $((clock / year + 1)) passes"
  for owner in "${members[@]}" "${observers[@]}" "$hostile"; do
    size[$owner]=$(size_of "$work/logs/$owner.log")
  done
  let_pass $((345 * day))
  operate alpha hotstuff view
  says 'operator.pem: the certificate expires on'
  for owner in "${!size[@]}"; do
    renew_what_is_due "$owner" "${size[$owner]}"
  done
  for owner in "${members[@]}"; do
    eventually "$owner uses its new grant" has_since "$work/logs/$owner.log" "${size[$owner]}" 'the new grant is in use'
  done
  let_pass $((year - 345 * day))
  for owner in "${members[@]}" "${observers[@]}"; do
    eventually "$owner serves HTTPS" tries "$owner" curl -sSf -m 5 --noproxy '*' --connect-to "::${address[$owner]}:" \
      --cacert production/operator/ca.pem "https://${host[$owner]}:$((port + 300))/readyz"
  done
  operate alpha hotstuff view
}

# renew_what_is_due OWNER LOG_SIZE: delivers only the files of which the node has warned.
renew_what_is_due() {
  local log=$work/logs/$1.log file
  # The rigged program has no certificate.
  [ "$1" = "$hostile" ] || eventually "$1 is warned of its certificate" has_since "$log" "$2" 'the certificate expires on'
  is_observer "$1" || eventually "$1 is warned of its grant" has_since "$log" "$2" 'the grant expires on'
  succeeds "$1" hotstuff renew production --days 375
  for file in $(tail -c +$(($2 + 1)) "$log" | sed -nE 's/.*[ /]([a-z.]+): the (certificate|grant) expires on.*/\1/p' | sort -u); do
    deliver "$1" "production/${host[$1]}/node/$file" node
  done
}
