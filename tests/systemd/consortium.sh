# shellcheck shell=bash disable=SC2154
# Four members who run the service template. Alpha follows the manual on the machine. The others are plain processes outside it, so the
# chain continues during a reboot.

alpha=root/home/user/alpha others=(beta delta gamma) manual=$repository/docs
declare -A pids web_ports=([alpha]=5000 [beta]=5001 [delta]=5002 [gamma]=5003)

deploy() { follow deploy/several-owners.md "$@"; }
operate() { follow operate/operations.md "$@"; }
other() { env -C "$1" "$work/root/usr/local/bin/hotstuff" "${@:2}" > "logs/$1-tool" 2>&1; }
node_of() { if [ "$1" = alpha ]; then echo root/var/lib/hotstuff/node; else echo "$1/production/$1.example/node"; fi; }

# call MEMBER PATH [OPTION...]
call() { curl -fsS -m 60 --oauth2-bearer "$(cat "$(node_of "$1")/api.token")" "localhost:${web_ports[$1]}$2" "${@:3}"; }

# follow PAGE TEXT [FOLDER]: runs the page's first block of commands that contains the text.
follow() {
  local commands
  commands=$(awk -v text="$2" '/^ *```/ { if (code && index(block, text)) { print block; exit } code = /sh$/; block = ""; next }
    { block = block $0 "\n" }' "$manual/$1")
  [ -n "$commands" ] || fail "$manual/$1 has no commands with: $2"
  run "${commands/FINGERPRINT/${fingerprint:-}}" "${3:-}"
}

wait_for_chain() {
  eventually curl -fs -m 5 -o /dev/null localhost:5000/health
  eventually is_healthy
}

# start_other MEMBER: runs a copy of the program that alpha has installed.
start_other() {
  cp -rT root/opt/shop "$1/shop"
  env -C "$(node_of "$1")" "$work/$1/shop/Shop" --urls "http://127.0.0.1:${web_ports[$1]}" >> "logs/$1" 2>&1 &
  pids[$1]=$!
}

stop_other() {
  kill "${pids[$1]}"
  wait "${pids[$1]}" || fail "$1 has exited with $?"
}

# deploy_consortium PACKAGES
deploy_consortium() {
  local name port=26000 fingerprint
  run 'mkdir shop' .
  cp -r --no-preserve=mode "$1/." root/home/user/shop/packages
  run 'dotnet new install packages/HotStuff.Templates.*.nupkg; dotnet new hotstuff-service -n Shop -o .' shop
  deploy 'tool install' shop

  step 'found the chain'
  deploy 'member create'
  for name in "${others[@]}"; do
    mkdir "$name"
    other "$name" member create "$name" --host "$name.example" --base-port $((port += 10)) --authority
    cp "$name/$name.member.json" $alpha
  done
  deploy 'member assemble'
  deploy 'member check'
  fingerprint=$(sed -n 's/^fingerprint: //p' logs/alpha)
  for name in "${others[@]}"; do
    cp $alpha/genesis.json "$name"
    cp -r root/opt/shop "$name"
    other "$name" member check genesis.json
    other "$name" provision --genesis genesis.json --key "$work/$name"/replica-?.key --authority authority.key \
      --program "$work/$name/shop/Shop" --fingerprint "$fingerprint"
    start_other "$name"
  done

  step 'install, and send the first request'
  deploy 'hotstuff provision'
  wait_for_chain
  deploy 'hotstuff status'
  expect '"seller":"alpha"'
  deploy 'mkdir offline'
}

back_up_and_drill() {
  local before=(root/srv/backups/r0/*.backup.gz) after
  run 'sudo systemctl start hotstuff-backup'
  after=(root/srv/backups/r0/*.backup.gz)
  [ "${after[-1]}" != "${before[-1]}" ] || fail "the job has written no backup after ${before[-1]}"
  run "sudo cat ${after[-1]#root} > job.backup.gz; hotstuff drill job.backup.gz --program /opt/shop/Shop"
}

reboot_machine() {
  power_off
  boot
  wait_for_chain
  check_services ActiveState=active NRestarts=0
  run 'systemctl is-active hotstuff-backup.timer'
}
