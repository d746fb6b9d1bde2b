# Backups, and the copies of archives that are kept at another site.

# The folders in the vault, oldest first.
archives=()

# back_up OWNER: replaces the backup in the vault.
back_up() {
  as "$1" find backups -type f -delete
  succeeds "$1" sh machine/node/backup
  mkdir -p "$work/vault"
  find "$work/$1/backups" -name '*.backup*' -exec install -m 644 {} "$work/vault/last.backup" \;
}

# A new copy replaces that of the same machine.
copy_archives() {
  local owner copy
  for owner in "$@"; do
    copy=$work/vault/$owner-$restores
    [ -e "$copy" ] || archives+=("$copy")
    rm -rf "$copy"
    mkdir -p "$copy"
    cp -r "$work/$owner/archive/r${replica[$owner]}"/* "$copy"
    chmod -R a+rX "$work/vault"
  done
}
