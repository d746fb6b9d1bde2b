// Finds the validators of each epoch, and judges their signatures.
import { check, field, hex, int, isSigned, sha256, tag } from './bytes.mjs';

// The chain id covers everything in the genesis file but addresses.
export function chainIdOf(genesis) {
  const clients = genesis.clients === undefined ? [] : ['open']; // Also on chains where authorities grant rights.
  const authorities = [...genesis.clients?.authorities ?? []].sort();
  const limits = ['maxBlockCommands', 'maxBlockBytes', 'maxCommandBytes', 'clientWindow', 'maxSessions', 'snapshotBlocks', 'snapshotBytes'];
  const names = [genesis.chain, genesis.protocol, genesis.leaders, genesis.signatures, ...clients];
  const owners = JSON.stringify(genesis.owners?.toSorted((one, other) => one.name < other.name ? -1 : 1)
    .map(owner => ({ ...owner, replicas: owner.replicas.toSorted((one, other) => one - other) })));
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

// One of these is honest, and a single validator never suffices where there are two.
const minWitnesses = epoch => Math.max(mostFaulty(epoch) + 1, Math.min(2, epoch.validators.length));

// From typed format 6, a receipt needs a quorum, and outlives the keys of its epoch.
export const isLasting = (epoch, proof) => proof.proves === 'command' && epoch.typedFormat >= 6;

function readHandover(handover, index) {
  let position = 19; // after the tag and the version
  const take = size => handover.subarray(position, position += size);
  const [end, signature] = [take(80), take(take(2).readUInt16BE())]; // epoch, height, closing and opening block
  const header = take(32); // of the change: client, next epoch, number of parts, length
  const isChange = header.length === 32 && header.subarray(0, 16).every(byte => byte === 0xff);
  const body = (take(header[24] >= 128 ? 104 : 0), handover.subarray(position)); // after a client's proof, which nobody has signed

  const parts = []; // The next epoch's file, in commands that each begin with their length.
  let at = 0;
  while (at < body.length) {
    let [length, factor] = [0, 1];
    do [length, factor] = [length + body[at] % 128 * factor, factor * 128]; while (body[at++] >= 128);
    parts.push(body.subarray(at, at += length));
  }
  check(isChange && at === body.length && header.readUInt32BE(28) === at && header.readUInt32BE(24) % 2 ** 31 === parts.length
    && header.readBigInt64BE(16) > 0n, `handovers[${index}] is damaged; allowed: the end of an epoch`);
  const [number, height] = [0, 8].map(at => Number(end.readBigInt64BE(at)));
  return { number, height, signed: Buffer.concat([end, sha256(body)]), signature, parts, next: Number(header.readBigInt64BE(16)) };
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
function isCertified(chain, epoch, { number, next, signed, signature }) {
  check(epoch.signatures === 'ed25519', 'epochs of this chain end with BLS signatures, which node cannot check: use a recent genesis file');
  const statement = [tag('hotstuff/end/1'), chain, signed, hex(epoch.historyId ?? '')];
  const { validators } = epoch;
  const bitmap = signature.subarray(0, Math.ceil(validators.length / 8));
  const signers = validators.filter((_, i) => bitmap[i >> 3] >> (i & 7) & 1);
  const isQuorum = signers.length === validators.length - mostFaulty(epoch) && signature.length === bitmap.length + 64 * signers.length;
  const hasOthers = bitmap.at(-1) >> ((validators.length - 1) % 8 + 1) !== 0;
  return isQuorum && !hasOthers && next === number + 1
    && isSignedByAll(signers.map(signer => signer.shareKey), signature.subarray(bitmap.length), statement);
}

// All known epochs and their ends: first those that the genesis file lists, which its reader trusts, and then those of the proof.
export function historyOf(chain, genesis, proof) {
  const [epochs, trusted] = [[genesis], genesis.handovers ?? []];
  const ends = [];
  const first = proof.epoch - proof.handovers.length; // The proof may leave out the epochs that its verifier knows.
  const has = `it is from epoch ${proof.epoch} and contains ${proof.handovers.length} end-of-epoch certificates`;
  check(first >= 0, `${has}; it needs at most one for each earlier epoch`);
  check(first <= trusted.length,
    `${has}, so its verifier must know epoch ${first}; ask for one with the certificates since epoch ${trusted.length}`);
  for (const [i, end] of [trusted, proof.handovers].flatMap(list => list.map(hex).map(readHandover)).entries()) {
    if (ends[end.number]?.signed.equals(end.signed))
      continue;
    const [epoch, isTrusted] = [epochs[end.number], i < trusted.length];
    const source = isTrusted ? 'the handovers in the genesis file are damaged: ' : '';
    check(epoch && (isTrusted && epoch.signatures !== 'ed25519' || isCertified(chain, epoch, end)),
      `${source}the end of epoch ${end.number} is not signed by a quorum of that epoch`);
    check(end.number === ends.length, `there are two conflicting histories: the keys of epoch ${end.number} have signed two ends`);
    const content = Buffer.concat(end.parts);
    epochs.push(JSON.parse(content.subarray(content.indexOf('{"version":')).toString()));
    ends.push(end);
  }
  check(epochs[proof.epoch], `the end of epoch ${ends.length} is missing`);
  return { epochs, ends };
}

// The view of the last block that a salvage has kept. It follows the tag, the number, any nonces, and the certificate's tag and epoch.
function lastViewOf(salvage) {
  const nonces = salvage.toString('latin1', 18, 19) === '1' ? 0 : 2 + 8 * salvage.readUInt16BE(27);
  return Number(salvage.readBigInt64BE(27 + nonces + 23 + 8));
}

// The last kept block may not have been committed. Each signer names the view from which its block has no certified fork.
function requireKept({ epochs, ends }, { epoch: number, height, signatures }) {
  const [kept, last] = [ends[number].height - 1, lastViewOf(hex(epochs[number + 1].salvage))];
  check(height <= kept, `a restore has lost height ${height}: it has kept epoch ${number} up to height ${kept}`);
  check(height <= ends[number - 1]?.height || signatures.filter(({ view }) => view <= last).length >= minWitnesses(epochs[number]),
    `a restore may have lost height ${height}: it has continued from view ${last}, before that block was final`);
}

// In an epoch that has ended, f+1 signatures count only if it has abandoned nothing, and more than f signers still use their keys.
export function requireInHistory({ epochs, ends }, proof) {
  const { epoch: number, height, signatures } = proof;
  const [end, latest, lasts] = [ends[number], epochs.at(-1), isLasting(epochs[number], proof)];
  if (end === undefined)
    return;
  if (lasts && epochs[number + 1].salvage !== undefined) {
    requireKept({ epochs, ends }, proof);
    return;
  }
  check(height <= end.height, `height ${height} of epoch ${number} is not in this chain's history, where that epoch ends at ${end.height}`);
  check(epochs[number + 1].salvage === undefined,
    `epoch ${number} ended with a salvage or restore, which may have abandoned height ${height}`);
  const identityIn = (epoch, replica) => epoch.validators.find(({ index }) => index === replica)?.identityKey;
  const current = signatures.filter(({ replica }) => identityIn(latest, replica) === identityIn(epochs[number], replica));
  check(lasts || current.length > mostFaulty(latest), `the keys of epoch ${number} are retired, so their signatures do not prove height ${height}`);
}

// A quorum of the epoch has signed, or else more than f validators, so that one of them is honest.
export function requireSigners(epoch, proof, statementOf) {
  const replicas = new Set();
  for (const signed of proof.signatures) {
    const signer = epoch.validators.find(({ index }) => index === signed.replica);
    check(signer, `r${signed.replica} is not a validator of epoch ${proof.epoch}`);
    check(!replicas.has(signed.replica), `r${signed.replica} appears twice; each replica may sign only once`);
    replicas.add(signed.replica);
    const statement = [...statementOf(signed), hex(epoch.historyId ?? '')];
    check(isSigned(signer.identityKey, hex(signed.signature), ...statement), `r${signed.replica} did not sign this`);
  }
  const needed = isLasting(epoch, proof) ? epoch.validators.length - mostFaulty(epoch)
    : epoch.typedFormat >= 6 ? minWitnesses(epoch) : mostFaulty(epoch) + 1;
  check(replicas.size >= needed, `${replicas.size} replicas signed; ${needed} are needed`);
}
