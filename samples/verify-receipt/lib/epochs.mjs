// Finds the validators of each epoch, and judges their signatures.
import { check, field, hex, int, isSigned, sha256, tag } from './bytes.mjs';

// The chain id covers everything in the genesis file but addresses.
export function chainIdOf(genesis) {
  const clients = genesis.clients === undefined ? [] : ['open']; // Also on chains where authorities grant rights.
  const authorities = [...genesis.clients?.authorities ?? []].sort();
  const limits = ['maxBlockCommands', 'maxBlockBytes', 'maxCommandBytes', 'clientWindow', 'maxSessions', 'snapshotBlocks', 'snapshotBytes'];
  const names = [genesis.chain, genesis.protocol, genesis.leaders, genesis.signatures, ...clients];
  const owners = JSON.stringify(genesis.owners, ['name', 'id', 'keys', 'replicas']);
  return sha256(
    tag(`hotstuff/genesis/${authorities.length > 0 ? 3 : clients.length + 1}`),
    ...names.map(name => field(Buffer.from(name))),
    ...authorities.map(key => field(hex(key))),
    ...limits.map(name => int(genesis.limits[name], 4)),
    int(genesis.validators.length, 4),
    ...genesis.validators.flatMap(validator => [field(hex(validator.identityKey)), field(hex(validator.shareKey))]),
    ...(genesis.commitments ?? []).map(commitment => field(hex(commitment))),
    ...genesis.checkpoints === undefined ? [] : [field(Buffer.from(genesis.checkpoints))],
    ...genesis.limits.maxResultBytes === undefined ? [] : [field(Buffer.from(`r${genesis.limits.maxResultBytes}`))],
    ...genesis.limits.storageQuota === undefined ? [] : [field(Buffer.from(`q${genesis.limits.storageQuota}`))],
    ...genesis.limits.responseQuota === undefined ? [] : [field(Buffer.from(`i${genesis.limits.responseQuota}`))],
    ...genesis.limits.historyQuota === undefined ? [] : [field(Buffer.from(`h${genesis.limits.historyQuota}`))],
    ...genesis.blocks === undefined ? [] : [field(Buffer.from(`b${genesis.blocks}`))],
    ...genesis.typedFormat === undefined ? [] : [field(Buffer.from(`t${genesis.typedFormat}`))],
    ...genesis.stateMachineVersion > 1 ? [field(Buffer.from(`v${genesis.stateMachineVersion}`))] : [],
    ...owners === undefined ? [] : [field(Buffer.concat([Buffer.from('o'), sha256(Buffer.from(owners))]))],
    ...genesis.stateMachine === undefined ? [] : [field(Buffer.from(`m:${genesis.stateMachine}`))]);
}

// f of 3f+1 validators may be Byzantine, or f of 5f-1 if blocks commit after one round of votes.
const mostFaulty = ({ protocol, validators: { length } }) => Math.floor(protocol === 'fast' ? (length + 1) / 5 : (length - 1) / 3);

function readHandover(handover) {
  let position = 19; // after the tag and the version
  const take = size => handover.subarray(position, position += size);
  const [end, signature] = [take(80), take(take(2).readUInt16BE())]; // epoch, height, closing and opening block
  const body = (take(32), handover.subarray(position));
  const [number, height] = [0, 8].map(at => Number(end.readBigInt64BE(at)));
  return { number, height, signed: Buffer.concat([end, sha256(body)]), signature, body };
}

// Every receipt of a chain repeats the same ends of epochs. These are digests of the last valid ones, with their keys.
const validEnds = new Set();
const maxValidEnds = 10_000;

function isSignedByAll(keys, signatures, statement) {
  const digest = sha256(sha256(Buffer.from(JSON.stringify(keys))), sha256(signatures), ...statement).toString('hex');
  if (validEnds.has(digest))
    return true;
  if (!keys.every((key, i) => isSigned(key, signatures.subarray(64 * i, 64 * (i + 1)), ...statement)))
    return false;
  if (validEnds.add(digest).size > maxValidEnds)
    validEnds.delete(validEnds.values().next().value);
  return true;
}

// A quorum of an epoch's validators signs the end of the epoch, which also determines the next validators.
function follow(chain, epoch, { number, signed, signature, body }) {
  check(epoch.signatures === 'ed25519', 'epochs of this chain end with BLS signatures, which node cannot check: use hotstuff verify');
  const statement = [tag('hotstuff/end/1'), chain, signed, hex(epoch.historyId ?? '')];
  const { validators } = epoch;
  const bitmap = signature.subarray(0, Math.ceil(validators.length / 8));
  const signers = validators.filter((_, i) => bitmap[i >> 3] >> (i & 7) & 1);
  const isQuorum = signers.length === validators.length - mostFaulty(epoch) && signature.length === bitmap.length + 64 * signers.length;
  check(isQuorum && isSignedByAll(signers.map(signer => signer.shareKey), signature.subarray(bitmap.length), statement),
    `the end of epoch ${number} is not signed by a quorum of that epoch`);

  const parts = []; // The next epoch's file, in commands that each begin with their length.
  for (let at = 0; at < body.length;) {
    let [length, factor] = [0, 1];
    do [length, factor] = [length + body[at] % 128 * factor, factor * 128]; while (body[at++] >= 128);
    parts.push(body.subarray(at, at += length));
  }
  const content = Buffer.concat(parts);
  return JSON.parse(content.subarray(content.indexOf('{"version":')).toString());
}

// All known epochs and their ends: first those that the genesis file lists, which its reader trusts, and then those of the proof.
export function historyOf(chain, genesis, proof) {
  const [epochs, trusted] = [[genesis], genesis.handovers ?? []];
  const ends = [];
  const first = proof.epoch - proof.handovers.length; // The proof may leave out the epochs that its verifier knows.
  check(first >= 0, 'it needs at most one end-of-epoch certificate for each earlier epoch');
  check(first <= trusted.length,
    `its verifier must know epoch ${first}; ask for one with the end-of-epoch certificates since epoch ${trusted.length}`);
  for (const end of [...trusted, ...proof.handovers].map(hex).map(readHandover)) {
    if (ends[end.number]?.signed.equals(end.signed))
      continue;
    check(epochs[end.number], `the end of epoch ${ends.length} is missing`);
    const next = follow(chain, epochs[end.number], end);
    check(end.number === ends.length, `there are two conflicting histories: the keys of epoch ${end.number} have signed two ends`);
    epochs.push(next);
    ends.push(end);
  }
  check(epochs[proof.epoch], `the end of epoch ${ends.length} is missing`);
  return { epochs, ends };
}

// In an epoch that has ended, signatures count only if it has abandoned nothing, and more than f signers still use their keys.
export function requireInHistory({ epochs, ends }, { epoch: number, height, signatures }) {
  const [end, latest] = [ends[number], epochs.at(-1)];
  if (end === undefined)
    return;
  check(height <= end.height, `height ${height} of epoch ${number} is not in this chain's history, where that epoch ends at ${end.height}`);
  check(epochs[number + 1].salvage === undefined,
    `epoch ${number} ended with a salvage or restore, which may have abandoned height ${height}`);
  const identityIn = (epoch, replica) => epoch.validators.find(({ index }) => index === replica)?.identityKey;
  check(signatures.filter(({ replica }) => identityIn(latest, replica) === identityIn(epochs[number], replica)).length > mostFaulty(latest),
    `the keys of epoch ${number} are retired, so their signatures do not prove height ${height}`);
}

// More than f validators of the epoch signed, so one of them is honest.
export function requireSigners(epoch, proof, statementOf) {
  const replicas = new Set(proof.signatures.map(({ replica }) => replica));
  check(replicas.size === proof.signatures.length, 'a replica appears twice');
  for (const signed of proof.signatures) {
    const signer = epoch.validators.find(({ index }) => index === signed.replica);
    check(signer, `r${signed.replica} is not a validator of epoch ${proof.epoch}`);
    const statement = [...statementOf(signed), hex(epoch.historyId ?? '')];
    check(isSigned(signer.identityKey, hex(signed.signature), ...statement), `r${signed.replica} did not sign this`);
  }
  check(replicas.size > mostFaulty(epoch), `${replicas.size} replicas signed; ${mostFaulty(epoch) + 1} are needed`);
}
