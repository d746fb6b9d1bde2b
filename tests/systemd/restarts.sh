# shellcheck shell=bash disable=SC2154
# A chain of one replica with a signer, whose program (tests/Mistakes) ends with "return 0". The variable Worker selects its mistake.

property() { as_root systemctl show hotstuff --value -p "$1"; }
has() { [ "$(property "$1")" = "$2" ]; }
has_restarted() { ! has NRestarts 0; }

# restarts_after MISTAKE [TEXT OF THE JOURNAL]
restarts_after() {
  step "restart after a worker that $1"
  run "sudo systemctl stop hotstuff; sudo systemctl set-environment Worker=$1; sudo systemctl start hotstuff"
  # The process has its environment, so only this start makes the mistake.
  run 'sudo systemctl unset-environment Worker'
  eventually has_restarted
  eventually is_healthy
  [ $# = 1 ] || has_logged "$2" || fail "the journal lacks: $2"
}

step 'provision and install'
cp -r "$repository/src/HotStuff.Host/bin/Release/net11.0" root/opt/hotstuff
cp -r "$repository/tests/Mistakes/bin/Release/net11.0" root/opt/till
ln -s /opt/hotstuff/hotstuff root/usr/local/bin/hotstuff
terms=(--machine till)
[ -n "${PROVISIONER:-}" ] || terms+=(--state-machine-version 1)
"${PROVISIONER:-root/opt/hotstuff/hotstuff}" provision --hosts alpha.example --signers --program /opt/till/Mistakes "${terms[@]}" \
  --out root/home/user/production > logs/provision
chroot root chown -R user: /home/user
run 'ln -s production/operator alpha; sudo sh production/alpha.example/install' .
[ -n "${PROVISIONER:-}" ] || eventually try 'hotstuff pbm hotstuff found'
eventually is_healthy

restarts_after throws 'status=1/FAILURE'
restarts_after reads-forever 'status=75/TEMPFAIL'
# The units of earlier releases have Restart=on-failure.
[ -n "${PROVISIONER:-}" ] || restarts_after stops

step 'a killed node stays down'
run 'hotstuff pbm hotstuff kill'
# A unit that waits for its restart is "activating".
eventually has ActiveState failed
has ExecMainStatus 137 || fail "the node has exited with $(property ExecMainStatus)"

step 'a stopped node stays down'
run 'sudo systemctl start hotstuff'
eventually is_healthy
run 'sudo systemctl stop hotstuff hotstuff-signer'
check_services Result=success ExecMainStatus=0 ActiveState=inactive
step passed
