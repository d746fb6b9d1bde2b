#!/usr/bin/env bash
# Plays the owners of docs/deploy/several-owners.md as Unix users who cannot read each other's folders. They found a chain, run the settlement
# ledger with signers and TLS, pay, verify a receipt, upgrade the ledger, admit epsilon and remove gamma. Gamma is hostile throughout.
#
# Needs Linux, root, curl, jq and a Release build. It creates no accounts: the users are only numbers. BASE_PORT=N sets the first of the
# 2,500 ports.
set -euo pipefail
cd "$(dirname "$0")/../.."
repository=$PWD
port=${BASE_PORT:-24000}
declare -A index=([alpha]=0 [beta]=1 [delta]=2 [gamma]=3 [epsilon]=4 [auditor]=5) programs=() signers=() company=()
founders=(alpha beta delta gamma)
# Every quorum needs both verifiers.
declare -A verifier=([alpha]=libsodium [beta]=libsodium [delta]=builtin [gamma]=builtin [epsilon]=builtin [auditor]=libsodium)

work=$(mktemp -d)
cleanup() {
  kill -KILL "${programs[@]}" "${signers[@]}" || true
  wait
  rm -rf "$work"
}
trap 'cleanup 2> /dev/null' EXIT

fail() {
  tail -n 5 "$work"/*.log >&2 2> /dev/null || true
  printf 'failed: %s\n' "$1" >&2
  exit 1
}

# become OWNER[/FOLDER] COMMAND...: replaces this shell, so that a background job's id is that of the command.
become() {
  local owner=${1%%/*}
  local user=$((64000 + ${index[$owner]}))
  cd "$work/$1"
  umask 077
  export HOTSTUFF_ED25519_VERIFIER=${verifier[$owner]}
  HOME=$work/$owner PATH=$work/opt/hotstuff:$PATH exec setpriv --reuid "$user" --regid "$user" --clear-groups "${@:2}"
}

as() { (become "$@"); }

# succeeds OWNER COMMAND... and fails OWNER COMMAND... leave the command's output in $said.
succeeds() { said=$(as "$@" 2>&1 < /dev/null) || fail "$*: $said"; }
fails() { ! said=$(as "$@" 2>&1 < /dev/null) || fail "this should have failed: $*: $said"; }
says() { grep -qF -- "$1" <<< "$said" || fail "expected '$1' in: $said"; }

# send FILE FROM TO...: the only way for a file to get into another owner's folder.
send() {
  local to
  ! as "$2" grep -qiE 'secret|private' "$1" || fail "$1 is not public"
  for to in "${@:3}"; do
    as "$2" cat "$1" | as "$to" tee "$1" > /dev/null
  done
}

port_of() { echo $((port + 500 * ${index[$1]} + $2)); }
node_of() { echo "$1/production/127.0.0.1/node"; }

# api OWNER STATUS PATH [JSON [KEY]]: calls the owner's own web API.
api() {
  local options=(-s -m 60 -w '\n%{http_code}' -H "Authorization: Bearer $(as "$(node_of "$1")" cat api.token)")
  [ -z "${4:-}" ] || options+=(--json "$4")
  [ -z "${5:-}" ] || options+=(-H "Idempotency-Key: $5")
  succeeds "$1" curl "${options[@]}" "http://127.0.0.1:$(port_of "$1" 490)$3"
  [ "${said##*$'\n'}" = "$2" ] || fail "$1 expected status $2 for $3 ${4:-}: $said"
  said=${said%$'\n'*}
}

# pay PAYER STATUS PAYEE CENTS [KEY]
pay() { api "$1" "$2" /payments "{\"payee\":\"${company[$3]}\",\"cents\":$4}" "${5:-}"; }

# is_owed CREDITOR DEBTOR CENTS
is_owed() {
  api "$1" 200 /positions
  [ "$(jq --arg debtor "${company[$2]}" '.answer[] | select(.counterparty == $debtor).cents' <<< "$said")" = "$3" ] ||
    fail "$2 should owe $1 $3 cents: $(jq -c .answer <<< "$said")"
}

create_member() {
  succeeds "$1" hotstuff member create "$1" --host 127.0.0.1 --base-port "$(port_of "$1" 0)" --authority
  company[$1]=$(as "$1" jq -r .authority "$1.member.json")
}

# provision OWNER OPTION...
provision() {
  succeeds "$1" hotstuff provision --genesis genesis.json --key "replica-${index[$1]}.key" --authority authority.key --signers \
    --program "$work/opt/version-1/Settlement" "${@:2}"
  become "$1/production/127.0.0.1/signer" hotstuff signer @signer.options >> "$work/$1-signer.log" 2>&1 &
  signers[$1]=$!
}

# start OWNER PROGRAM
start() {
  become "$(node_of "$1")" "$work/opt/$2/Settlement" --urls "http://127.0.0.1:$(port_of "$1" 490)" >> "$work/$1.log" 2>&1 &
  programs[$1]=$!
}

wait_until_ready() {
  local owner deadline=$((SECONDS + 120))
  for owner in "$@"; do
    until curl -sf -m 5 -o /dev/null "http://127.0.0.1:$(port_of "$owner" 490)/health"; do
      if ((SECONDS > deadline)) || ! kill -0 "${programs[$owner]}"; then fail "$owner is not ready"; fi
      sleep 0.2
    done
  done
}

# install_program OWNER PROGRAM
install_program() {
  kill "${programs[$1]}"
  wait "${programs[$1]}" || fail "the program of $1 did not stop cleanly"
  start "$1" "$2"
  wait_until_ready "$1"
}

# build_program NAME SED_OPTION...: edits the ledger's source as its developer would, and compiles it against the built libraries.
build_program() {
  local source=$work/source-$1
  mkdir "$source"
  cp "$repository/samples/Settlement/Program.cs" "$source"
  cp "$repository/tests/owners/Edited.proj" "$source/Settlement.csproj"
  sed "${@:2}" "$repository/samples/Settlement/Ledger.cs" > "$source/Ledger.cs"
  ! cmp -s "$repository/samples/Settlement/Ledger.cs" "$source/Ledger.cs" || fail "the edit for $1 changes nothing"
  said=$(dotnet build "$source" -c Release -o "$source/built" -p:Libraries="$work/opt/version-1" --disable-build-servers) ||
    fail "$said"
  cp -r "$work/opt/version-1" "$work/opt/$1"
  install -m 644 "$source/built/Settlement.dll" "$work/opt/$1"
}

digest_in_said() { grep -oE 'digest:? [0-9a-f]{64}' <<< "$said" | head -n 1 | cut -d ' ' -f 2; }

# approve FILE DIGEST FROM OWNER...: passes the file from owner to owner, and the last one submits it.
approve() {
  local from=$3 owner
  for owner in "${@:4}"; do
    [ "$owner" = "$from" ] || send "$1" "$from" "$owner"
    succeeds "$owner" hotstuff epoch approve "$1" --key "replica-${index[$owner]}.key" --genesis genesis.json --digest "$2"
    from=$owner
  done
  succeeds "$from" hotstuff epoch submit "$1" --genesis genesis.json
}

step() { printf '%4d s  %s\n' "$SECONDS" "$1"; }

step 'install the programs'
mkdir "$work/opt"
cp -r src/HotStuff.Host/bin/Release/net10.0 "$work/opt/hotstuff"
cp -r samples/Settlement/bin/Release/net10.0 "$work/opt/version-1"
chmod -R a+rX "$work"
for owner in "${!index[@]}"; do
  install -d -m 700 -o $((64000 + ${index[$owner]})) "$work/$owner"
done

step 'found the chain'
for owner in "${founders[@]}"; do
  create_member "$owner"
  [ "$owner" = gamma ] || send "$owner.member.json" "$owner" gamma
done
fails gamma cat ../alpha/member.key
succeeds gamma hotstuff member assemble {alpha,beta,delta,gamma}.member.json --chain settlement --machine settlement
send genesis.json gamma alpha beta delta epsilon auditor
fingerprint=
for owner in "${founders[@]}"; do
  succeeds "$owner" hotstuff member check genesis.json
  fingerprint=${fingerprint:-$(sed -n 's/^fingerprint: //p' <<< "$said")}
  provision "$owner" --fingerprint "$fingerprint"
done
for owner in "${founders[@]}"; do
  start "$owner" version-1
done
wait_until_ready "${founders[@]}"

step 'pay, and let an auditor verify the receipt'
api beta 200 /limits "{\"debtor\":\"${company[alpha]}\",\"cents\":10000}"
api beta 200 /limits "{\"debtor\":\"${company[gamma]}\",\"cents\":10}"
pay alpha 200 beta 2500 invoice-1
payment=$(jq -r .answer.id <<< "$said")
jq .receipt <<< "$said" | as alpha tee receipt.json > /dev/null
send receipt.json alpha auditor
succeeds auditor hotstuff verify receipt.json --genesis genesis.json
says "Pay"
says "\"payer\":\"${company[alpha]}\",\"payee\":\"${company[beta]}\",\"cents\":2500"

step "gamma cannot move or see alpha's money, or take its idempotency keys"
succeeds gamma curl -s -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $(as "$(node_of gamma)" cat api.token)" \
  --json "{\"payee\":\"${company[beta]}\",\"cents\":1}" "http://127.0.0.1:$(port_of alpha 490)/payments"
says 401
pay gamma 409 beta 2500 invoice-1
api gamma 403 "/payments/$payment"
pay gamma 200 beta 1 invoice-2
pay alpha 200 beta 100 invoice-2
is_owed beta alpha 2600

step "gamma cannot revoke alpha's keys"
as "$(node_of alpha)" cat client.grant | as alpha tee service.grant > /dev/null
send service.grant alpha gamma
succeeds gamma hotstuff grant "${company[gamma]}" --authority authority.key --name admin --rights administer --until 2099-01-01 \
  --genesis genesis.json
fails gamma hotstuff revoke service.grant --client-key authority.key --grant admin.grant --genesis genesis.json
says 'only its administrators can revoke it'
pay alpha 200 beta 100

step "gamma cannot stop alpha's node, and pausing its own stops nobody"
as alpha cp production/operator/ca.pem alpha-ca.pem
send alpha-ca.pem alpha gamma
operator=(--certificate production/operator/operator.pem --certificate-key production/operator/operator.key)
fails gamma hotstuff pbm "127.0.0.1:$(port_of alpha 400)" --trust alpha-ca.pem "${operator[@]}" hotstuff kill
says 'closed the connection'
succeeds gamma hotstuff pbm "127.0.0.1:$(port_of gamma 400)" --trust production/operator/ca.pem "${operator[@]}" hotstuff pause
pay alpha 200 beta 100
succeeds gamma hotstuff pbm "127.0.0.1:$(port_of gamma 400)" --trust production/operator/ca.pem "${operator[@]}" hotstuff resume

step 'install version 2, one owner at a time'
# The sample's version 2 is not active yet, so it can still be extended.
version_2=(
  -e 's/record Pay(string Payee, long Cents)/record Pay(string Payee, long Cents, [Since(2)] string? Reference = null)/'
)
build_program version-2 "${version_2[@]}"
for owner in "${founders[@]}"; do
  install_program "$owner" version-2
done
with_reference="{\"payee\":\"${company[beta]}\",\"cents\":100,\"reference\":\"order 7\"}"
api alpha 400 /payments "$with_reference"

step 'gamma cannot hide a change in the draft that activates version 2'
succeeds alpha hotstuff epoch draft --genesis genesis.json --state-machine-version 2
digest=$(digest_in_said)
succeeds gamma hotstuff epoch draft --genesis genesis.json --state-machine-version 2 --authorities "${company[gamma]}"
succeeds gamma hotstuff epoch approve epoch-1.json --key replica-3.key --yes
fails gamma hotstuff epoch submit epoch-1.json --genesis genesis.json
says '1 of 3 required approvals'
send epoch-1.json gamma beta
succeeds beta hotstuff epoch review epoch-1.json --genesis genesis.json
says 'becomes the only authority'
says 'beta loses its authority'
fails beta hotstuff epoch approve epoch-1.json --key replica-1.key --genesis genesis.json --digest "$digest"
says 'nothing was signed'

step 'activate version 2 without gamma'
approve epoch-1.json "$digest" alpha alpha beta delta
api alpha 200 /payments "$with_reference"

step 'admit epsilon'
create_member epsilon
send epsilon.member.json epsilon alpha
succeeds alpha hotstuff epoch draft --genesis genesis.json --add-member epsilon.member.json
succeeds alpha hotstuff epoch approve epoch-2.json --key replica-0.key --yes
# One owner alone invites nobody, and two only announce the change.
fails alpha hotstuff epoch submit epoch-2.json --genesis genesis.json
says 'once it is submitted with 2 approvals'
send epoch-2.json alpha beta
succeeds beta hotstuff epoch approve epoch-2.json --key replica-1.key --yes
fails beta hotstuff epoch submit epoch-2.json --genesis genesis.json
says 'r4 may follow the chain now'
send epoch-2.json alpha epsilon
succeeds epsilon hotstuff member check epoch-2.json
digest=$(digest_in_said)
provision epsilon --epoch epoch-2.json --fingerprint "$digest"
start epsilon version-2
approve epoch-2.json "$digest" alpha beta delta epsilon
wait_until_ready epsilon
api epsilon 200 /limits "{\"debtor\":\"${company[alpha]}\",\"cents\":500}"
pay alpha 200 epsilon 500

step 'gamma gains nothing from a rigged program'
build_program rigged "${version_2[@]}" -e 's/> theirs.LimitCents,/> theirs.LimitCents \&\& pay.Cents != 1000000,/'
install_program gamma rigged
pay gamma 409 beta 1000000
is_owed beta gamma 1

step 'remove gamma without its consent'
send gamma.member.json gamma alpha
succeeds alpha hotstuff epoch draft --genesis genesis.json --remove-member gamma.member.json
approve epoch-3.json "$(digest_in_said)" alpha alpha beta delta epsilon
fails gamma hotstuff revoke service.grant --client-key authority.key --grant admin.grant --genesis genesis.json
says 'no authority of this epoch'
pay alpha 200 beta 100
is_owed beta alpha 3000

step "alpha has done all this without loading the project's curve code"
loaded() { as "$1" cat "/proc/${programs[$1]}/maps" "/proc/${signers[$1]}/maps" | grep -c HotStuff.Curves.dll || true; }
[ "$(loaded delta)" != 0 ] || fail 'delta does not use the built-in verifier'
[ "$(loaded alpha)" = 0 ] || fail 'alpha has loaded HotStuff.Curves'

step 'the auditor verifies a statement of the last epoch with the first genesis file'
jq .receipt <<< "$said" | as beta tee statement.json > /dev/null
send statement.json beta auditor
succeeds auditor hotstuff verify statement.json --genesis genesis.json
says "\"counterparty\":\"${company[alpha]}\",\"cents\":3000"
echo 'passed: owners that share only public files founded, used, upgraded and changed a chain, and a hostile one could not harm the others'
