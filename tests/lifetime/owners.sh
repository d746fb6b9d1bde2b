# Each owner is a Unix user who cannot read the others' folders.

first_user=64000
hostile=gamma
declare -A index=() tool=()

# The honest owners of validators, and the owners of running observers. Alpha never leaves.
members=()
observers=()

# add_owner NAME
add_owner() {
  index[$1]=${#index[@]}
  tool[$1]=${tool[alpha]:-released}
  install -d -m 700 -o "$(user_of "$1")" "$work/$1"
}

user_of() { echo $((first_user + ${index[$1]})); }

# become OWNER[/FOLDER] COMMAND...: replaces this shell, so that a background job's id is that of the command.
become() {
  local owner=${1%%/*} user
  user=$(user_of "$owner")
  cd "$work/$1" || exit
  umask 077
  # Nothing needs the system's root certificates, and reading them costs each process most of a second.
  export SSL_CERT_FILE=/dev/null SSL_CERT_DIR=$work/$owner/none DOTNET_EnableDiagnostics=0 ATTACK_FILE=$work/attack
  export Logging__Console__FormatterName=simple Logging__Console__FormatterOptions__{SingleLine=true,TimestampFormat='yyyy-MM-dd HH:mm:ss '}
  exec setpriv --reuid "$user" --regid "$user" --clear-groups env "${fake_time[@]}" HOME="$work/$owner" TMPDIR="$work/$owner" \
    PATH="$work/opt/${tool[$owner]}:$PATH" "${@:2}"
}

as() { (become "$@"); }

# tries, succeeds and fails take OWNER[/FOLDER] COMMAND..., and leave the command's output in $said.
tries() {
  local code=0
  # The hostile member floods and leads slowly while this file exists.
  [ "${3:-}" != epoch ] || touch "$work/attack"
  said=$(as "$1" timeout 300 "${@:2}" 2>&1 < /dev/null) || code=$?
  [ "${3:-}" != epoch ] || rm "$work/attack"
  printf '%5d s  %s$ %s\n%s\n' "$SECONDS" "$1" "${*:2}" "$said" >> "$work/logs/commands.txt"
  return "$code"
}
succeeds() { tries "$@" || fail "$*: $said"; }
fails() { ! tries "$@" || fail "this should have failed: $*: $said"; }
says() { grep -qF -- "$1" <<< "$said" || fail "expected '$1' in: $said"; }

# found_in_said PATTERN: prints the first match of the pattern's group.
found_in_said() {
  [[ $said =~ $1 ]] || fail "expected /$1/ in: $said"
  echo "${BASH_REMATCH[1]}"
}

# send FILE FROM TO...: the only way for a file to get into the folder of another member.
send() {
  local to
  ! as "$2" grep -qE '"[a-zA-Z]*([sS]ecret|[pP]rivate)|PRIVATE KEY' "$1" || fail "$1 is not public"
  for to in "${@:3}"; do
    [ "$to" != "$2" ] || continue
    as "$2" cat "$1" | as "$to" tee "$1" > /dev/null
  done
}
