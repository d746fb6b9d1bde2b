# The host names, which exist only in this script's mount namespace. One has two addresses, of which the first does not answer.

# The resolver sorts a name's addresses, and prefers the one that is closest to 127.0.0.1.
silent_address=127.0.0.2

# Like every trait, the silent address begins with the upgrade. Until then it is commented out.
silent_prefix='#'

mount_hosts_file() {
  { cat /etc/hosts && echo; } > "$work/hosts"
  chmod 644 "$work/hosts"
  mount --bind "$work/hosts" /etc/hosts
  export RESOLV_MULTI=on
}

# add_name OWNER
add_name() {
  ! has "$1" addresses || echo "$silent_prefix$silent_address ${host[$1]}"
  echo "${address[$1]} ${host[$1]}"
} >> "$work/hosts"

start_silence() {
  rm -f "$work/logs/silence.log"
  launch silence exec node "$parts/silence.mjs" "$silent_address" $((port + 100)) $((port + 200)) $((port + 300)) $((port + 400))
  eventually 'the first address is silent' grep -qs silent "$work/logs/silence.log"
}

add_silent_address() {
  local hosts
  start_silence
  silent_prefix=' '
  hosts=$(cat "$work/hosts")
  # Running nodes must never find the file truncated.
  echo "${hosts//"#$silent_address"/ $silent_address}" 1<> "$work/hosts"
}

check_addresses() {
  local code=0
  said=$(getent ahosts "${host[$1]}" | awk '/STREAM/ { print $1 }' | xargs)
  [ "$said" = "$silent_address ${address[$1]}" ] || fail "${host[$1]} has the addresses $said"
  timeout 0.3 bash -c ": < /dev/tcp/$silent_address/$((port + 200))" || code=$?
  [ "$code" = 124 ] || fail "the first address of ${host[$1]} answers"
  jq -e "any(.replicas[]; .address == \"${host[$1]}:$((port + 200))\")" "$work/alpha/replicas.json" > /dev/null ||
    fail "the chain does not know $1 as ${host[$1]}"
}
