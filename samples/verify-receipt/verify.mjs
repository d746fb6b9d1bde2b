// Checks a receipt or a proof of a value of a HotStuff.Akka chain, with nothing but node and the genesis file:
//   node verify.mjs receipt.json genesis.json [kv|typed|other]
// docs/internals/cryptography.md, "Receipts" and "Proofs of values", describes the files and what is signed.
import { createHash, createPublicKey, verify } from 'node:crypto';
import { readFileSync } from 'node:fs';

const require = (condition, problem) => { if (!condition) throw new Error(problem); };

// Bytes: all numbers are big-endian.
const hex = text => {
  const bytes = Buffer.from(text, 'hex');
  require(bytes.toString('hex') === text, 'the file has bytes that are not written in hexadecimal digits');
  return bytes;
};
const int = (value, size) => hex(BigInt(value).toString(16).padStart(2 * size, '0'));
const tag = text => Buffer.concat([int(text.length, 1), Buffer.from(text)]);
const field = bytes => Buffer.concat([int(bytes.length, 2), bytes]);
const varint = value => value < 128 ? Buffer.of(value) : Buffer.concat([Buffer.of(value % 128 + 128), varint(Math.floor(value / 128))]);
const sha256 = (...parts) => createHash('sha256').update(Buffer.concat(parts)).digest();
const keyOf = bytes => createPublicKey({ key: Buffer.concat([hex('302a300506032b6570032100'), bytes]), format: 'der', type: 'spki' });
const isSigned = (key, signature, ...message) => verify(null, Buffer.concat(message), keyOf(hex(key)), signature);

// The chain id covers everything in the genesis file but addresses.
function chainIdOf(genesis) {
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

// The schema of the files. A value of another type is rejected, and so is an unknown field.
const shape = (kind, isGood) => (value, name) => require(isGood(value), `${name} is not ${kind}`);
const long = shape('a whole number from 0 to 2^53', value => Number.isSafeInteger(value) && value >= 0);
const integer = shape('a whole number from 0 to 2^31', value => Number.isInteger(value) && value >= 0 && value < 2 ** 31);
const bytes = shape('bytes in lower-case hexadecimal digits', value => typeof value === 'string' && /^([0-9a-f]{2})*$/.test(value));
const digest = shape('a digest', value => typeof value === 'string' && /^[0-9a-f]{64}$/.test(value));
const text = shape('text', value => typeof value === 'string');
const listOf = item => (value, name) => {
  require(Array.isArray(value), `${name} is not a list`);
  value.forEach((each, i) => item(each, `${name}[${i}]`));
};
const object = fields => (value, name) => {
  require(value !== null && typeof value === 'object', `${name} is not an object`);
  Object.keys(value).forEach(key => require(Object.hasOwn(fields, key), `${name} has an unknown field ${key}`));
  Object.entries(fields).forEach(([key, field]) => field(value[key], `${name}.${key}`));
};

const common = { version: integer, proves: text, chainId: digest, epoch: long, height: long, handovers: listOf(bytes) };
const signed = { replica: integer, signature: bytes };
const optional = field => (value, name) => value === undefined || field(value, name);
const receiptShape = (proof, name) => object({
  ...common, client: bytes, sequence: long, command: bytes, result: bytes,
  batch: optional(object({ position: integer, count: integer, salt: digest, path: listOf(digest) })),
  signatures: listOf(object({
    ...signed, before: listOf(digest), after: listOf(digest), ...proof.batch && { path: optional(listOf(digest)) },
  })),
})(proof, name);
const entryShape = (entry, name) => {
  const shown = entry?.value === undefined ? { valueDigest: digest } : { value: bytes };
  object({ position: integer, key: bytes, ...shown, path: listOf(digest) })(entry, name);
};
const valueShape = object({
  ...common, block: digest, count: integer, key: bytes, entries: listOf(entryShape), signatures: listOf(object(signed)),
});
const signedValueShape = (proof, name) => object({
  ...common, block: digest, key: bytes, ...proof.value === undefined ? {} : { value: bytes }, signatures: listOf(object(signed)),
})(proof, name);

function readHandover(handover) {
  let position = 19; // after the tag and the version
  const take = size => handover.subarray(position, position += size);
  const [end, signature] = [take(80), take(take(2).readUInt16BE())]; // epoch, height, closing and opening block
  const body = (take(32), handover.subarray(position));
  const [number, height] = [0, 8].map(at => Number(end.readBigInt64BE(at)));
  return { number, height, signed: Buffer.concat([end, sha256(body)]), signature, body };
}

// A quorum of an epoch's validators signs the end of the epoch, which also determines the next validators.
function follow(chain, epoch, { number, signed, signature, body }) {
  require(epoch.signatures === 'ed25519', 'epochs of this chain end with BLS signatures, which node cannot check: use hotstuff verify');
  const statement = [tag('hotstuff/end/1'), chain, signed, hex(epoch.historyId ?? '')];
  const { validators } = epoch;
  const bitmap = signature.subarray(0, Math.ceil(validators.length / 8));
  const signers = validators.filter((_, i) => bitmap[i >> 3] >> (i & 7) & 1);
  const isQuorum = signers.length === validators.length - mostFaulty(epoch) && signature.length === bitmap.length + 64 * signers.length;
  require(isQuorum
    && signers.every((signer, i) => isSigned(signer.shareKey, signature.subarray(bitmap.length + 64 * i).subarray(0, 64), ...statement)),
  `the end of epoch ${number} is not signed by a quorum of that epoch`);

  const parts = []; // The next epoch's file, in commands that each begin with their length.
  for (let at = 0; at < body.length;) {
    let [length, factor] = [0, 1];
    do [length, factor] = [length + body[at] % 128 * factor, factor * 128]; while (body[at++] >= 128);
    parts.push(body.subarray(at, at += length));
  }
  const content = Buffer.concat(parts);
  return JSON.parse(content.subarray(content.indexOf('{"version":')));
}

// All known epochs and their ends: first those that the genesis file lists, which its reader trusts, and then those of the proof.
function historyOf(chain, genesis, proof) {
  const [epochs, ends, trusted] = [[genesis], [], genesis.handovers ?? []];
  const first = proof.epoch - proof.handovers.length; // The proof may leave out the epochs that its verifier knows.
  require(first >= 0, 'it needs at most one end-of-epoch certificate for each earlier epoch');
  require(first <= trusted.length,
    `its verifier must know epoch ${first}; ask for one with the end-of-epoch certificates since epoch ${trusted.length}`);
  for (const end of [...trusted, ...proof.handovers].map(hex).map(readHandover)) {
    if (ends[end.number]?.signed.equals(end.signed))
      continue;
    require(epochs[end.number], `the end of epoch ${ends.length} is missing`);
    const next = follow(chain, epochs[end.number], end);
    require(end.number === ends.length, `there are two conflicting histories: the keys of epoch ${end.number} have signed two ends`);
    epochs.push(next);
    ends.push(end);
  }
  require(epochs[proof.epoch], `the end of epoch ${ends.length} is missing`);
  return { epochs, ends };
}

// In an epoch that has ended, signatures count only if it has abandoned nothing, and more than f signers still use their keys.
function requireInHistory({ epochs, ends }, { epoch: number, height, signatures }) {
  const [end, latest] = [ends[number], epochs.at(-1)];
  if (end === undefined)
    return;
  require(height <= end.height, `height ${height} of epoch ${number} is not in this chain's history, where that epoch ends at ${end.height}`);
  require(epochs[number + 1].salvage === undefined,
    `epoch ${number} ended with a salvage or restore, which may have abandoned height ${height}`);
  const identityIn = (epoch, replica) => epoch.validators.find(({ index }) => index === replica)?.identityKey;
  require(signatures.filter(({ replica }) => identityIn(latest, replica) === identityIn(epochs[number], replica)).length > mostFaulty(latest),
    `the keys of epoch ${number} are retired, so their signatures do not prove height ${height}`);
}

// More than f validators of the epoch signed, so one of them is honest.
function requireSigners(epoch, proof, statementOf) {
  const replicas = new Set(proof.signatures.map(({ replica }) => replica));
  require(replicas.size === proof.signatures.length, 'a replica appears twice');
  for (const signed of proof.signatures) {
    const signer = epoch.validators.find(({ index }) => index === signed.replica);
    require(signer, `r${signed.replica} is not a validator of epoch ${proof.epoch}`);
    const statement = [...statementOf(signed), hex(epoch.historyId ?? '')];
    require(isSigned(signer.identityKey, hex(signed.signature), ...statement), `r${signed.replica} did not sign this`);
  }
  require(replicas.size > mostFaulty(epoch), `${replicas.size} replicas signed; ${mostFaulty(epoch) + 1} are needed`);
}

// A client's bytes in full and in ASCII, so that no separator, look-alike letter or run of spaces can imitate something else.
const exact = (string, escape) => string.replace(/  /g, ` ${escape(' ')}`).replace(/[^ -~]/g, escape);
const code = (letter, digits) => letter.charCodeAt(0).toString(16).padStart(digits, '0');
const word = value => {
  const letters = value.toString('latin1');
  return /^[\w./:@+-]+$/.test(letters) ? letters : `"${exact(letters.replace(/["\\]/g, '\\$&'), letter => `\\x${code(letter, 2)}`)}"`;
};
const utf8 = value => new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(value);

// Throws unless the bytes are JSON. It keeps the tokens as they are, because JSON.parse rounds large numbers.
function json(value) {
  const source = utf8(value);
  JSON.parse(source);
  return exact(source.replace(/("[^"\\]*(?:\\.[^"\\]*)*")|\s+/g, '$1'), letter => `\\u${code(letter, 4)}`);
}

const failures = {
  1: 'refused', 2: 'not understood', 3: 'failed', 4: 'too late', 5: 'request id reused', 6: 'denied', 7: 'deadline out of range',
  12: 'no room for the response',
};

// Throws unless the bytes are a request and a result of a typed service (docs/internals/typed-encoding.md).
function readTyped(command, stored) {
  const isCommand = command[0] === 1 || command[0] === 2;
  const call = command.subarray(isCommand ? 25 : 1);
  const result = isCommand && stored[0] === 11 ? stored.subarray(1) : stored;
  require((isCommand || command[0] === 3) && call.length > call[0] && (result[0] === 0 || result[0] in failures), 'not typed');
  const name = Buffer.from(utf8(call.subarray(1, 1 + call[0])));
  const reason = result[0] === 4 || result[0] === 7 || result.length === 1 ? '' : ` ${word(result.subarray(1))}`;
  return [
    ['assuming', 'the chain runs a typed service'],
    ['command', `${word(name)} ${json(call.subarray(1 + call[0]))}`],
    ['result', result[0] === 0 ? json(result.subarray(isCommand ? 1 : 9)) : `NO EFFECT: ${failures[result[0]]}${reason}`],
    ['request', isCommand ? `${command.toString('hex', 1, 17)} (a retry has the same id, and does not run again)` : 'a query'],
  ];
}

// A chain need not name its state machine. A typed refusal or failure can have the bytes of a get or delete of the key-value store.
function describe(command, result, machine) {
  const isNotFound = result.length === 1 && result[0] === 3;
  const fitsStore = command[0] === 1 && (result[0] === 1 || isNotFound) || command[0] === 3 && isNotFound;
  try {
    const lines = machine === undefined || machine === 'typed' ? readTyped(command, result) : [];
    return fitsStore && machine === undefined
      ? [['shown as', 'bytes, because they fit both the key-value store and a typed service; choose with the argument kv or typed']]
      : lines;
  } catch {
    return [];
  }
}

// The root of a Merkle tree as in RFC 6962, from the leaf of a key and a digest.
function rootOver(key, value, position, count, path) {
  let hash = sha256(Buffer.of(0), varint(key.length), key, value);
  require(position < count, 'there are fewer entries');
  for (let at = position, width = count; width > 1; at >>= 1, width = Math.ceil(width / 2)) {
    if ((at ^ 1) >= width)
      continue; // A node without a sibling moves up unchanged.
    require(path.length > 0, 'a path is too short');
    hash = sha256(Buffer.of(1), ...at % 2 === 0 ? [hash, path.shift()] : [path.shift(), hash]);
  }
  require(path.length === 0, 'a path is too long');
  return hash;
}

function checkCommand(chain, epoch, proof, machine) {
  const [command, result] = [hex(proof.command), hex(proof.result)];
  const receipt = sha256(int(proof.sequence, 8), int(1, 4), int(proof.height, 8), sha256(varint(command.length), command),
    Buffer.of(0), varint(result.length), result);
  const { batch } = proof;
  const own = path => batch === undefined ? receipt
    : sha256(int(batch.count, 4), rootOver(hex(batch.salt), receipt, batch.position, batch.count, (path ?? batch.path).map(hex)));
  requireSigners(epoch, proof, ({ replica, before, after, path }) => [tag('hotstuff/reply/2'), chain, int(proof.epoch, 8), int(replica, 4),
    hex(proof.client), sha256(...before.map(hex), own(path), ...after.map(hex))]);
  return `command ${proof.command} was executed at height ${proof.height} with result ${proof.result}`
    + describe(command, result, machine).map(([what, line]) => `\n  ${what.padEnd(11)}${line}`).join('');
}

// The key's entry must hash to the signed Merkle root. If the key has no value, its neighbouring entries prove that.
function checkValue(chain, epoch, proof) {
  const { key, count, entries } = proof;
  const isBefore = (one, other) => Buffer.compare(hex(one), hex(other)) < 0;
  const [first, second] = entries;
  const value = entries.length === 1 ? first.value : undefined;
  require(value !== undefined ? first.key === key
    : entries.length === 0 ? count === 0
      : entries.length === 1 ? first.position === 0 && isBefore(key, first.key) || first.position === count - 1 && isBefore(first.key, key)
        : entries.length === 2 && second.position === first.position + 1 && isBefore(first.key, key) && isBefore(key, second.key),
  'the entries do not prove the value of the key');

  const roots = entries.map(entry => {
    const digest = entry.value === undefined ? hex(entry.valueDigest) : sha256(hex(entry.value));
    return rootOver(hex(entry.key), digest, entry.position, count, entry.path.map(hex));
  });
  const root = roots[0] ?? sha256();
  require(roots.every(other => other.equals(root)), 'the paths lead to different roots');
  const numbers = [int(proof.epoch, 8), int(proof.height, 8)];
  requireSigners(epoch, proof, () => [tag('hotstuff/entries/1'), chain, ...numbers, hex(proof.block), int(count, 4), root]);
  return `key ${key} had ${value === undefined ? 'no value' : `the value ${value}`} at height ${proof.height}`;
}

// With incremental snapshots, the replicas sign the value itself.
function checkSignedValue(chain, epoch, proof) {
  const { key, value } = proof;
  const shown = value === undefined ? [Buffer.of(0)] : [Buffer.of(1), sha256(hex(value))];
  const numbers = [int(proof.epoch, 8), int(proof.height, 8)];
  requireSigners(epoch, proof, () => [tag('hotstuff/value/1'), chain, ...numbers, hex(proof.block), sha256(hex(key)), ...shown]);
  return `key ${key} had ${value === undefined ? 'no value' : `the value ${value}`} at height ${proof.height}`;
}

// Windows tools may write UTF-16. The decoder removes a byte order mark.
function readJson(file) {
  const content = readFileSync(file);
  return JSON.parse(new TextDecoder({ 0xff: 'utf-16le', 0xfe: 'utf-16be' }[content[0]] ?? 'utf-8', { fatal: true }).decode(content));
}

try {
  const [proof, genesis] = process.argv.slice(2, 4).map(file => readJson(file));
  const machine = process.argv[4];
  require([undefined, 'kv', 'typed', 'other'].includes(machine), 'the state machine must be kv, typed or other');
  const chain = chainIdOf(genesis);
  const value = proof.entries === undefined ? [checkSignedValue, signedValueShape] : [checkValue, valueShape];
  const [check, hasShape] = { command: [checkCommand, receiptShape], value }[proof.proves] ?? [];
  require(proof.version === 1 && check, 'the file is neither a receipt nor a proof of version 1');
  hasShape(proof, 'the file');
  require(proof.chainId === chain.toString('hex'), 'it belongs to a different chain than the genesis file');
  const history = historyOf(chain, genesis, proof);
  const named = history.epochs.at(-1).stateMachine;
  const kind = [undefined, 'kv', 'events', 'stored', 'other'].includes(named) ? named : 'typed';
  require(named === undefined || [undefined, 'other', kind].includes(machine), `the chain's state machine is ${named}`);
  const proven = check(chain, history.epochs[proof.epoch], proof, machine ?? kind);
  requireInHistory(history, proof);
  console.log(`proven: ${proven}`);
} catch (error) {
  console.error(`not proven: ${error.message}`);
  process.exitCode = 1;
}
