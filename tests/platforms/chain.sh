# shellcheck shell=bash
# One chain with a replica on each platform. After each round all replicas are killed, and each data directory moves to the next platform.

CHAIN=$CACHE/chain
CHAIN_PLATFORMS=(linux-x64 linux-arm64 win-x64 linux-musl-x64)
replica_ids=()

run_chain() {
  local platform round checkpoint=0
  for platform in "${CHAIN_PLATFORMS[@]}"; do publish_program "$platform"; done
  rm -rf "$CHAIN"
  mkdir -p "$CHAIN"
  trap kill_replicas EXIT
  # Only the interval differs from a default chain, so that each round has checkpoints.
  quietly native keygen --base-port "$BASE_PORT" --snapshot-blocks 16

  for round in 0 1; do
    start_replicas "$round"
    await 'equal digests after the start' replicas_agree_after $((checkpoint - 1))
    [ "$(reported snapshotsFetched)" = 0 ] || fail "a replica fetched a snapshot instead of using its data directory; see $CHAIN"
    write_values "$round"
    [ "$(native kv get 0-1)" = 'Grüße 1' ] || fail "the first value is lost; see $CHAIN"
    await 'equal digests and a new checkpoint' replicas_agree_after "$checkpoint"
    checkpoint=$(reported checkpoint)
    step "all replicas have the checkpoint $checkpoint and the state digest $(reported stateDigest)"
    kill_replicas
  done
}

native() { env -C "$CHAIN" "$CACHE/programs/linux-x64/hotstuff" "$@"; }

start_replicas() {
  local round=$1 replica platform
  for replica in 0 1 2 3; do
    platform=${CHAIN_PLATFORMS[(replica + round) % 4]}
    step "start r$replica on $platform"
    # With the default timeout, the others would skip the views that the replica under QEMU leads.
    env -C "$CHAIN" HOTSTUFF__VIEW_TIMEOUT__BASE=2s "$CACHE/programs/$platform/hotstuff" \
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
  for key in {1..16}; do quietly native kv put "$1-$key" "Grüße $key"; done
}

# A replica reports a checkpoint only if its own snapshot matches the one that a quorum signed.
replicas_agree_after() {
  local replica
  for replica in 0 1 2 3; do
    native pbm "127.0.0.1:$((BASE_PORT + 400 + replica))" hotstuff status --digest --json > "$CHAIN/r$replica.json" || return 1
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
