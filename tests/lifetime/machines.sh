# An owner's machine is the folder OWNER/machine, with a host name, a loopback address, and the volumes OWNER/archive and OWNER/backups.

port=${BASE_PORT:-29000}
declare -A host=() address=() hosts_used=() replica=() program=() log_size_at_start=()

new_host() {
  hosts_used[$1]=$((${hosts_used[$1]:-0} + 1))
  address[$1]=127.0.$((${index[$1]} + 1)).${hosts_used[$1]}
  host[$1]=$1-${hosts_used[$1]}.test
  add_name "$1"
}

key_of() { echo "replica-${replica[$1]}.key"; }
api_of() { echo "http://${address[$1]}:$((port + 490))"; }
is_observer() { [ -z "${company[$1]:-}" ]; }

# add_setting OWNER LINE
add_setting() { echo "hotstuff.$2" >> "$work/$1/machine/node/replica.conf"; }

# provision OWNER OPTION...: also does the work of the script "install", which needs systemd.
provision() {
  local owner=$1 archive=$work/$1/archive
  local options=("${@:2}" --archive "$archive" --backups "$work/$owner/backups")
  is_observer "$owner" || options+=(--authority authority.key --signers)
  succeeds "$owner" hotstuff provision --genesis genesis.json --key "$(key_of "$owner")" --program "$work/opt/$ledger/Settlement" "${options[@]}"
  as "$owner" cp -r "production/${host[$owner]}" machine
  as "$owner" find "production/${host[$owner]}" -type f -not -name tls.pem -not -name client.grant -delete
  # The machine would listen on the addresses of all others too.
  as "$owner" find machine \( -name replica.conf -o -name signer.options \) \
    -exec sed -i -E "s/\b(0\.0\.0\.0|127\.0\.0\.1)\b/${address[$owner]}/" {} +
  as "$owner" mkdir -p archive backups
  ! is_planned archive || mount -t tmpfs -o "size=256m,mode=700,uid=$(user_of "$owner")" archive "$archive"
  as "$owner" mkdir "archive/r${replica[$owner]}"
  [ "${tool[$owner]}" = released ] || apply_traits "$owner"
  program[$owner]=$ledger
}

destroy_machine() {
  ! is_planned archive || umount "$work/$1/archive"
  rm -rf "${work:?}/$1"/{machine,production,archive,backups}
}

start() {
  local owner
  for owner in "$@"; do
    if ! is_observer "$owner" && [ "${program[$owner]}" != "$rigged" ] && ! is_running "$owner-signer"; then
      launch "$owner-signer" become "$owner/machine/signer" hotstuff signer @signer.options
    fi
    log_size_at_start[$owner]=$(size_of "$work/logs/$owner.log" 2> /dev/null || echo 0)
    launch "$owner" become "$owner/machine/node" "$work/opt/${program[$owner]}/Settlement" --urls "$(api_of "$owner")" --Seed "$dice"
    [ ! -e "$work/companies/$owner" ] || open_for_business "$owner"
  done
}

# responds OWNER [CURL_OPTION]
responds() {
  is_running "$1" || fail "$1 has exited"
  curl -s -m 5 -o /dev/null "${@:2}" "$(api_of "$1")/health"
}

wait_until_ready() {
  local owner
  for owner in "$@"; do
    eventually "$owner is ready" responds "$owner" --fail
    # The health check of the rigged program does not cover its replica.
    [ "${program[$owner]}" != "$rigged" ] || eventually "the replica of $owner is ready" has_ready_replica "$owner"
  done
}

# install_program OWNER PROGRAM [TOOL]
install_program() {
  stop "$1"
  [ -z "${3:-}" ] || stop "$1-signer"
  program[$1]=$2
  tool[$1]=${3:-${tool[$1]}}
  start "$1"
  wait_until_ready "$1"
}

# Nodes and signers read the file at their next start.
deliver_genesis() {
  local owner
  for owner in "$@"; do
    as "$owner" find machine production/operator -maxdepth 2 -name genesis.json -exec cp genesis.json {} \;
  done
}

# operate OWNER COMMAND...: sends an operator command to the owner's own node.
operate() { succeeds "$1/production/operator" hotstuff pbm "${host[$1]}:$((port + 400))" "${operator[@]}" --trust ca.pem "${@:2}"; }
operator=(--certificate operator.pem --certificate-key operator.key)
