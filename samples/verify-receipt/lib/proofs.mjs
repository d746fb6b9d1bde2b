// Checks receipts and proofs of values. docs/internals/cryptography.md, "Receipts" and "Proofs of values", describes what is signed.
import { check, hex, int, sha256, tag, varint } from './bytes.mjs';
import { chainIdOf, historyOf, isLasting, requireInHistory, requireSigners } from './epochs.mjs';
import { describe, isObject, oneLine, readGenesis, readProof } from './shapes.mjs';

const maxBytes = 64 * 1024 * 1024;
const zeros = Buffer.alloc(32);

// The root of a Merkle tree as in RFC 6962, from the leaf of a key and a digest. A path that does not fit gives zeros,
// which no honest replica signs.
function rootOver(key, value, position, count, path) {
  let hash = sha256(Buffer.of(0), varint(key.length), key, value);
  for (let at = position, width = count; width > 1; at >>= 1, width = Math.ceil(width / 2)) {
    if ((at ^ 1) >= width)
      continue; // A node without a sibling moves up unchanged.
    if (path.length === 0)
      return zeros;
    hash = sha256(Buffer.of(1), ...at % 2 === 0 ? [hash, path.shift()] : [path.shift(), hash]);
  }
  return position < count && path.length === 0 ? hash : zeros;
}

function checkCommand(chain, epoch, proof) {
  check(epoch.clients !== undefined, 'this chain has unsigned commands, so its replicas issue no receipts');
  check(proof.time === undefined || isLasting(epoch, proof), `the replicas of epoch ${proof.epoch} sign no times`);
  const [command, result] = [hex(proof.command), hex(proof.result)];
  const receipt = sha256(int(proof.sequence, 8), int(1, 4), int(proof.height, 8), sha256(varint(command.length), command),
    Buffer.of(0), varint(result.length), result);
  const { batch } = proof;
  const own = path => batch === undefined ? receipt
    : sha256(int(batch.count, 4), rootOver(hex(batch.salt), receipt, batch.position, batch.count, (path ?? batch.path).map(hex)));
  const id = proof.member === undefined ? zeros : hex(proof.member);
  requireSigners(epoch, proof, ({ replica, before, after, path, view }) => [
    tag('hotstuff/reply/2'), chain, int(proof.epoch, 8), int(replica, 4), hex(proof.client),
    sha256(hex(before.join('')), own(path), hex(after.join(''))),
    ...proof.time === undefined ? [] : [int(Date.parse(proof.time), 8), id, int(view, 8)],
  ]);
  const name = epoch.owners?.find(owner => owner.id === proof.member)?.name ?? proof.member;
  return { command, result, member: id.equals(zeros) ? null : { id: proof.member, name } };
}

// The key's entry must hash to the signed Merkle root. If the key has no value, its neighbouring entries prove that.
function checkValue(chain, epoch, proof) {
  const { key, count, entries } = proof;
  const isBefore = (one, other) => Buffer.compare(hex(one), hex(other)) < 0;
  const [first, second] = entries;
  const value = entries.length === 1 ? first.value : undefined;
  check(value !== undefined ? first.key === key
    : entries.length === 0 ? count === 0
      : entries.length === 1 ? first.position === 0 && isBefore(key, first.key) || first.position === count - 1 && isBefore(first.key, key)
        : entries.length === 2 && second.position === first.position + 1 && isBefore(first.key, key) && isBefore(key, second.key),
  'the entries do not prove the value of the key');

  const roots = entries.map(entry => {
    const digest = entry.value === undefined ? hex(entry.valueDigest) : sha256(hex(entry.value));
    return rootOver(hex(entry.key), digest, entry.position, count, entry.path.map(hex));
  });
  const root = roots[0] ?? sha256();
  check(roots.every(other => other.equals(root)), 'the paths lead to different roots');
  const numbers = [int(proof.epoch, 8), int(proof.height, 8)];
  requireSigners(epoch, proof, () => [tag('hotstuff/entries/1'), chain, ...numbers, hex(proof.block), int(count, 4), root]);
  return { key, value };
}

// With incremental snapshots, the replicas sign the value itself.
function checkSignedValue(chain, epoch, proof) {
  const { key, value } = proof;
  const shown = value === undefined ? [Buffer.of(0)] : [Buffer.of(1), sha256(hex(value))];
  const numbers = [int(proof.epoch, 8), int(proof.height, 8)];
  requireSigners(epoch, proof, () => [tag('hotstuff/value/1'), chain, ...numbers, hex(proof.block), sha256(hex(key)), ...shown]);
  return { key, value };
}

// In valid JSON, each colon outside a string follows a key.
const countKeys = json => json.replace(/\\./g, '').replace(/"[^"]*"|[^":]+/g, '').length;

// "hotstuff verify" rejects 1.0 and 1e0 where a whole number belongs, so these keep their text.
const keepInexact = (_, value, context) =>
  typeof value === 'number' && !(Number.isSafeInteger(value) && /^-?\d+$/.test(context.source)) ? JSON.rawJSON(context.source) : value;

// Windows tools may write UTF-16. The decoder removes a byte order mark.
function parse(content) {
  check(content.length <= maxBytes, 'the file has more than 64 MiB');
  let text;
  let value;
  try {
    text = typeof content === 'string' ? content.replace(/^\ufeff/, '')
      : new TextDecoder({ 0xff: 'utf-16le', 0xfe: 'utf-16be' }[content[0]] ?? 'utf-8', { fatal: true }).decode(content);
    value = JSON.parse(text);
  } catch (cause) {
    const isPath = typeof content === 'string' && /^[^{]+$/.test(content);
    throw new Error(`the file is not JSON: ${isPath ? 'pass its content, not its path' : oneLine(cause.message)}`, { cause });
  }
  // JSON.parse keeps the last value of a duplicate key. Another reader may keep the first, which nobody has signed.
  check(countKeys(text) === countKeys(JSON.stringify(value)), 'the file is not JSON: it has a duplicate key');
  return JSON.parse(text, keepInexact);
}

function read(given, name, shape) {
  try {
    const value = typeof given === 'string' ? parse(given)
      : given instanceof Uint8Array || given instanceof ArrayBuffer ? parse(new Uint8Array(given)) : given;
    check(isObject(value), `the file holds ${describe(value)}; allowed: one JSON object`);
    check(typeof value.then !== 'function' && typeof value.json !== 'function', 'it has not been read: await its content first');
    return shape(value);
  } catch (cause) {
    throw new Error(`${name}: ${cause.message}`, { cause });
  }
}

// Throws unless the file is valid. Returns the command and its result, or the key and its value, and the kind of the state machine.
export function prove(file, genesisFile) {
  const [proof, genesis] = [read(file, 'the receipt', readProof), read(genesisFile, 'the genesis file', readGenesis)];
  const chain = chainIdOf(genesis);
  check(proof.chainId === chain.toString('hex'),
    `it belongs to chain ${proof.chainId.slice(0, 8)}, but the genesis file is for chain ${chain.toString('hex', 0, 4)}`);
  const history = historyOf(chain, genesis, proof);
  const checkProof = proof.proves === 'command' ? checkCommand : proof.entries === undefined ? checkSignedValue : checkValue;
  const content = checkProof(chain, history.epochs[proof.epoch], proof);
  requireInHistory(history, proof);
  const named = history.epochs.at(-1).stateMachine;
  const machine = [undefined, 'kv', 'events', 'stored', 'other'].includes(named) ? named : 'typed';
  return { command: undefined, result: undefined, member: null, key: undefined, value: undefined, ...content, named, machine, proof };
}
