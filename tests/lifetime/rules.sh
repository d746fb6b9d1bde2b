# A new version of the ledger's rules.

event_rules() {
  local version=$((${ledger#version-} + 1)) owner
  step "the rules get version $version, with a new index"
  ledger=version-$version
  for owner in "${observers[@]}" "${members[@]}"; do
    install_program "$owner" "$ledger"
  done
  local note="\"note$version\":\"order 7\""
  api alpha 400 /payments "$(payment beta 1 "$note")"

  draft alpha --state-machine-version "$version"
  try_to_hide_a_change --state-machine-version "$version"
  approve "${members[@]}"
  submit
  eventually "version $version has begun" grep -qE "\"version-start\".*\"version\":${version}[,}]" "$work/books/feed-alpha"
  pay alpha beta '' "$note"
  operate alpha inspect rows payments -i "cents-$version" -k "$first_cents"
  says "$first_payment"
}
