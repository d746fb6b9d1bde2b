# shellcheck shell=bash
# One chain with a replica on each platform. After each round all replicas are killed, and each data directory moves to the next platform.
# In four rounds, every platform opens every data directory.

CHAIN=$CACHE/chain
CHAIN_PLATFORMS=(linux-x64 linux-arm64 win-x64 linux-musl-x64)
STORES=(memory disk)
# RocksDB compresses only what gets shorter.
PADDING=$(printf '%01000d' 0)
replica_ids=()

run_chain() {
  local platform round checkpoint=0
  for platform in "${CHAIN_PLATFORMS[@]}"; do publish_program "$platform"; done
  rm -rf "$CHAIN"
  mkdir -p "$CHAIN"
  trap kill_replicas EXIT
  # Only the interval differs from a default chain, so that each round has checkpoints.
  quietly native keygen --base-port "$BASE_PORT" --snapshot-blocks 16
  # A node under Wine would name its generated token by a Windows path, which the native pbm cannot open.
  (umask 077 && head -c 24 /dev/urandom | base64 > "$CHAIN/commands.token")

  for round in 0 1 2 3; do
    start_replicas "$round"
    await 'equal digests after the start' replicas_agree_after $((checkpoint - 1))
    [ "$(reported snapshotsFetched)" = 0 ] || fail "a replica fetched a snapshot instead of using its data directory; see $CHAIN"
    write_values "$round"
    [ "$(native kv get 0-1)" = "Grüße 1 $PADDING" ] || fail "the first value is lost; see $CHAIN"
    await 'equal digests and a new checkpoint' replicas_agree_after "$checkpoint"
    checkpoint=$(reported checkpoint)
    step "all replicas have the checkpoint $checkpoint and the state digest $(reported stateDigest)"
    kill_replicas
    check_databases
  done
}

native() { env -C "$CHAIN" "$CACHE/programs/linux-x64/hotstuff" "$@"; }

start_replicas() {
  local round=$1 store=${STORES[$1 % 2]} replica platform
  for replica in 0 1 2 3; do
    platform=${CHAIN_PLATFORMS[(replica + round) % 4]}
    step "start r$replica on $platform, with the store $store"
    # With the default timeout, the others would skip the views that the replica under QEMU leads.
    env -C "$CHAIN" HOTSTUFF__VIEW_TIMEOUT__BASE=2s HOTSTUFF__STATE__STORE="$store" HOTSTUFF__COMMANDS__TOKEN_FILE=commands.token \
      "$CACHE/programs/$platform/hotstuff" \
      node --genesis genesis.json --key "replica-$replica.key" --data "data-$replica" &> "$CHAIN/r$replica-$round.log" < /dev/null &
    replica_ids+=($!)
  done
  for replica in 0 1 2 3; do await "the start of r$replica" grep -q ' ready: .*validators' "$CHAIN/r$replica-$round.log"; done
}

kill_replicas() {
  [ ${#replica_ids[@]} -gt 0 ] || return 0
  kill -KILL "${replica_ids[@]}" || true
  wait "${replica_ids[@]}" || true
  replica_ids=()
} 2> /dev/null

# Each command takes at least one block.
write_values() {
  local key
  for key in {1..16}; do quietly native kv put "$1-$key" "Grüße $key $PADDING"; done
}

check_databases() {
  local replica tables
  ! grep -i damaged "$CHAIN"/*.log || fail "a replica could not read its data; see $CHAIN"
  for replica in 0 1 2 3; do
    tables=("$CHAIN/data-$replica"/state/live/*.sst)
    [ -f "${tables[0]}" ] || fail "r$replica has not written its state; see $CHAIN"
    ! grep -lF "$PADDING" "${tables[@]}" || fail "the state of r$replica is not compressed"
  done
}

# A replica reports a checkpoint only if its own snapshot matches the one that a quorum signed.
replicas_agree_after() {
  local replica
  for replica in 0 1 2 3; do
    native pbm "127.0.0.1:$((BASE_PORT + 400 + replica))" --token-file commands.token hotstuff status --digest --json \
      > "$CHAIN/r$replica.json" || return 1
  done
  [[ $(reported stateDigest) =~ ^[0-9a-f]+$ && $(reported checkpoint) =~ ^[0-9]+$ ]] && [ "$(reported checkpoint)" -gt "$1" ]
}

# Prints the distinct values that the replicas reported for a key.
reported() { jq -r ".$1" "$CHAIN"/r?.json | sort -u; }

# await DESCRIPTION COMMAND...
await() {
  local deadline=$((SECONDS + 400)) id
  until "${@:2}"; do
    for id in "${replica_ids[@]}"; do kill -0 "$id" 2> /dev/null || fail "a replica exited before $1; see the logs in $CHAIN"; done
    [ "$SECONDS" -lt "$deadline" ] || fail "timeout while waiting for $1; see the logs in $CHAIN"
    sleep 5
  done
}
