# The sleeper runs an observer, a client of alpha and a subscriber. They go offline before the upgrade, and return after the last event.

admit_sleeper() {
  step 'the sleeper joins, pays, and goes offline'
  admit_observer sleeper
  succeeds sleeper/machine/node hotstuff client-key client.key
  sleeper_key=$(found_in_said 'public key: ([0-9a-f]{64})')
  grant_to_sleeper
  # The client keeps its own genesis file, so that it has to verify every epoch when it returns.
  as sleeper cp genesis.json machine/node/first-genesis.json
  jq '.HotStuffClient += { ClientKeyFile: "client.key", GrantFile: "client.grant", GenesisFile: "first-genesis.json" }' \
    "$work/sleeper/machine/node/appsettings.json" > "$work/appsettings.json"
  cp "$work/appsettings.json" "$work/sleeper/machine/node"
  echo "{\"url\":\"$(api_of sleeper)\",\"tokenFile\":\"$work/sleeper/machine/node/api.token\"}" > "$work/sleeper.json"
  use_sleeper
  crash sleeper-subscriber
  stop sleeper
}

grant_to_sleeper() {
  succeeds alpha hotstuff grant "$sleeper_key" --authority authority.key --name branch --rights read,write \
    --until "$(as alpha date -u -d '+1 year' +%F)" --genesis genesis.json
  send branch.grant alpha sleeper
  as sleeper mv branch.grant machine/node/client.grant
}

use_sleeper() {
  start sleeper
  wait_until_ready sleeper
  subscribe sleeper "$work/sleeper.json"
  pay sleeper beta
  eventually "the sleeper's subscriber has its payment" has_received sleeper "$last_cents"
}

wake_sleeper() {
  step 'the sleeper returns'
  tool[sleeper]=hotstuff program[sleeper]=$ledger
  grant_to_sleeper
  succeeds sleeper hotstuff renew production
  as sleeper cp "production/${host[sleeper]}/node/tls.pem" machine/node
  send genesis.json alpha sleeper
  deliver_genesis sleeper
  # Without the new addresses, this check would fail.
  ((restores == 0)) || fails sleeper/machine/node hotstuff status --genesis first-genesis.json
  succeeds sleeper/machine/node hotstuff addresses --genesis first-genesis.json --move "$(addresses_of "${members[@]}")" --out first-genesis.json
  use_sleeper
}
