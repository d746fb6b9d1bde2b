# How keys, certificates and grants get onto a machine. One owner has them as in a Kubernetes secret volume: FILE is a link to ..data/FILE,
# and ..data is a link to a read-only folder, which each update replaces. Root does the work of the kubelet.

plain_secrets_in() {
  find "$@" -maxdepth 1 -type f -regextype egrep -regex '.*\.(key|next|pem|grant|token)' -not -name api.token
}

mount_secrets() {
  local role files
  for role in node signer; do
    mapfile -t files < <(plain_secrets_in "$work/$1/machine/$role")
    update_volume "$1" "$role" cp "${files[@]}" .
  done
  # The signer can write its records, but cannot replace its key file.
  as "$1" mkdir -p machine/signer/signer
  chmod 500 "$work/$1/machine/signer"
}

# update_volume OWNER ROLE COMMAND...: runs the command in a copy of the volume's files, and swaps that copy in.
update_volume() (
  cd "$work/$1/machine/$2" || exit
  old=$(readlink ..data || true) new=$(date +..%Y_%m_%d_%H_%M_%S.%N)
  mkdir -m 755 "$new"
  [ -z "$old" ] || cp "$old"/* "$new"
  env -C "$new" "${@:3}"
  chown "0:$(user_of "$1")" "$new"/*
  chmod 440 "$new"/*
  ln -s "$new" ..data_tmp
  mv -T ..data_tmp ..data
  for file in ..data/*; do
    [ -L "${file#*/}" ] || ln -sf "$file" .
  done
  find . -maxdepth 1 -xtype l -delete
  [ -z "$old" ] || rm -r "$old"
)

# deliver OWNER FILE ROLE [NAME]
deliver() {
  if has "$1" links; then
    update_volume "$1" "$3" cp "$work/$1/$2" "${4:-.}"
  else
    as "$1" cp "$2" "machine/$3/${4:-}"
  fi
}

check_links() {
  local file
  for file in "signer/$(key_of "$1")" node/{tls.key,tls.pem,client.key,client.grant}; do
    [ "$(readlink "$work/$1/machine/$file")" = "..data/${file#*/}" ] || fail "$file of $1 is not a link"
  done
}
