#!/usr/bin/env bash
# Four owners run the Auctions sample of the last release. They upgrade to this build's sample one at a time, and then move the chain to the
# latest typed format, while they open lots that timers close. Each lot must be opened and closed once, and the archives must pass an audit
# from block 1.
#
# Usage: tests/released/format.sh, after dotnet build -c Release. Needs curl and jq. RELEASED, HOTSTUFF and BASE_PORT are as for run.sh.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/released/consortium.sh Auctions

# Each request is also retried, so some retries arrive in another format than their first attempt.
open_lot() { post "$1" /lots "lot-$2" "{\"item\":\"$1-$2\",\"leastCents\":1,\"seconds\":$((1 + $2 % 8))}"; }
send() { open_lot "$1" $(($2 > 5 ? $2 - 5 : $2)) && open_lot "$1" "$2"; }

move() {
  local i digest
  quietly "${tool[new]}" epoch draft --genesis genesis.json --typed-format 6
  digest=$(grep -oE -m 1 '[0-9a-f]{64}' <(grep digest said))
  for i in 0 1 2; do
    quietly "${tool[new]}" epoch approve epoch-1.json --genesis genesis.json --key "$i/replica-$i.key" --digest "$digest"
  done
  quietly "${tool[new]}" epoch submit epoch-1.json --genesis genesis.json --wait 120s
}
is_closed() { call 0 "/lots/$(jq -r .id <<< "$1")" | jq -e .isClosed > /dev/null; }
# ids_in NAME: the lots for which the audit has seen that command change the state.
ids_in() { jq -r --arg name "$1" 'select(.name == $name) | .rows[]?.row.id' audit.jsonl | sort; }

install_programs samples/Auctions/bin/Release/net11.0
cd "$files"
found_chain
for i in 0 1 2 3; do start "$i" old; done
under_load replace_all new
under_load move
for i in 0 1 2 3; do check_retries "$i" .; done
eventually is_closed "$(jq -sc 'max_by(.end)' responses-?)"
check_replicas
for i in 0 1 2 3; do stop "$i"; done

# A replica that has caught up from a snapshot lacks some blocks.
quietly "${tool[new]}" audit archive-?/* --genesis genesis.json --program new/Auctions.dll --export audit.jsonl
cat said
lots=$(jq -r .id responses-? | sort)
[ "$(ids_in OpenLot)" = "$lots" ] || fail 'the archive has other lots than the owners have opened'
[ "$(ids_in CloseLot)" = "$lots" ] || fail 'not every lot was closed exactly once'
printf 'passed: the service of %s moved to typed format 6 during %d lots\n' "$release" "$(wc -l <<< "$lots")"
