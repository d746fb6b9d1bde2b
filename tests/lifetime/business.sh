# The companies' payments, and the journal in which the payer and these scripts note what they sent and what they were told.
# Each payment has an amount of its own, and alpha is a party to all, so that its change feed shows them.

declare -A company=()
last_cents=500000
rigged_cents=1000000

now() { date +%s%3N; }

# note KIND [JSON_MEMBERS]
note() { echo "{\"kind\":\"$1\",\"at\":$(now)${2:+,$2}}" >> "$work/books/journal"; }

token_of() { as "$1" cat machine/node/api.token; }

# calls OWNER PATH [JSON [KEY]]: calls the owner's own web API, and leaves the response in $http_status and $said.
calls() {
  local options=(-s -m 60 -w '\n%{http_code}' -H "Authorization: Bearer $(token_of "$1")")
  [ -z "${3:-}" ] || options+=(--json "$3")
  [ -z "${4:-}" ] || options+=(-H "Idempotency-Key: $4")
  tries "$1" curl "${options[@]}" "$(api_of "$1")$2" || return
  http_status=${said##*$'\n'} said=${said%$'\n'*}
  # This status tells the caller to try again.
  [ "$http_status" != 503 ]
}

# api OWNER STATUS PATH [JSON [KEY]]
api() {
  eventually "the API of $1 responds to $3" calls "$1" "${@:3}"
  [ "$http_status" = "$2" ] || fail "$1 expected status $2 for $3 ${4:-}, not $http_status: $said"
}

# payment PAYEE CENTS [JSON_MEMBERS]
payment() { echo "{\"payee\":\"${company[$1]}\",\"cents\":$2${3:+,$3}}"; }

# pay OWNER PAYEE [KEY [JSON_MEMBERS]]: the sleeper pays as a client of alpha.
pay() {
  local cents=$((++last_cents))
  local key=${3:-invoice-$cents}
  note sent "\"cents\":$cents,\"key\":\"$key\",\"payer\":\"${company[$1]:-${company[alpha]}}\",\"payee\":\"${company[$2]}\""
  api "$1" 200 /payments "$(payment "$2" "$cents" "${4:-}")" "$key"
  note acknowledged "\"cents\":$cents,\"id\":$(jq .answer.id <<< "$said"),\"height\":$(jq .receipt.height <<< "$said")"
}

# give_credit CREDITOR DEBTOR [CENTS]
give_credit() { api "$1" 200 /limits "{\"debtor\":\"${company[$2]}\",\"cents\":${3:-1000000000000}}"; }

trade_with_alpha() {
  give_credit alpha "$1"
  give_credit "$1" alpha
  open_for_business "$1"
}

# Tells the payer where the company's API is.
open_for_business() {
  echo "{\"id\":\"${company[$1]}\",\"url\":\"$(api_of "$1")\",\"tokenFile\":\"$work/$1/machine/node/api.token\"}" > "$work/company"
  mv "$work/company" "$work/companies/$1"
}

# start_payer OPTION...
start_payer() {
  local owner
  open_for_business alpha
  for owner in "${members[@]:1}"; do
    trade_with_alpha "$owner"
  done
  : >> "$work/books/journal"
  launch payer exec node "$parts/payer.mjs" "$work" "$@"
}

# Waits until each honest member has made another payment.
wait_for_payments() {
  local size owner
  size=$(size_of "$work/books/journal")
  touch "$work/awaiting"
  for owner in "${members[@]}"; do
    eventually "$owner pays" has_since "$work/books/journal" "$size" "\"acknowledged\".*\"by\":\"$owner\""
  done
}

# subscribe NAME COMPANY_FILE: continues the copy books/feed-NAME.
subscribe() { launch "$1-subscriber" exec node "$parts/subscriber.mjs" "$2" "$work/books/feed-$1"; }
has_received() { grep -qs "\"cents\":${2}[,}]" "$work/books/feed-$1"; }
