// Checks receipts and proofs of values. docs/internals/cryptography.md, "Receipts" and "Proofs of values", describes what is signed.
import { check, hex, int, sha256, tag, varint } from './bytes.mjs';
import { chainIdOf, historyOf, requireInHistory, requireSigners } from './epochs.mjs';
import { receiptShape, signedValueShape, valueShape } from './shapes.mjs';

const maxBytes = 64 * 1024 * 1024;

// The root of a Merkle tree as in RFC 6962, from the leaf of a key and a digest.
function rootOver(key, value, position, count, path) {
  let hash = sha256(Buffer.of(0), varint(key.length), key, value);
  check(position < count, 'there are fewer entries');
  for (let at = position, width = count; width > 1; at >>= 1, width = Math.ceil(width / 2)) {
    if ((at ^ 1) >= width)
      continue; // A node without a sibling moves up unchanged.
    check(path.length > 0, 'a path is too short');
    hash = sha256(Buffer.of(1), ...at % 2 === 0 ? [hash, path.shift()] : [path.shift(), hash]);
  }
  check(path.length === 0, 'a path is too long');
  return hash;
}

function checkCommand(chain, epoch, proof) {
  const [command, result] = [hex(proof.command), hex(proof.result)];
  const receipt = sha256(int(proof.sequence, 8), int(1, 4), int(proof.height, 8), sha256(varint(command.length), command),
    Buffer.of(0), varint(result.length), result);
  const { batch } = proof;
  const own = path => batch === undefined ? receipt
    : sha256(int(batch.count, 4), rootOver(hex(batch.salt), receipt, batch.position, batch.count, (path ?? batch.path).map(hex)));
  requireSigners(epoch, proof, ({ replica, before, after, path }) => [tag('hotstuff/reply/2'), chain, int(proof.epoch, 8), int(replica, 4),
    hex(proof.client), sha256(...before.map(hex), own(path), ...after.map(hex))]);
  return { command, result };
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

// Windows tools may write UTF-16. The decoder removes a byte order mark.
function objectOf(given, name) {
  const isBytes = given instanceof Uint8Array || given instanceof ArrayBuffer;
  const content = isBytes ? new Uint8Array(given) : given;
  const isText = isBytes || typeof given === 'string';
  check(!isText || content.length <= maxBytes, `${name} has more than 64 MiB`);
  let value = given;
  let text;
  try {
    const encoding = isBytes && { 0xff: 'utf-16le', 0xfe: 'utf-16be' }[content[0]] || 'utf-8';
    if (isText) {
      text = isBytes ? new TextDecoder(encoding, { fatal: true }).decode(content) : content.replace(/^\ufeff/, '');
      value = JSON.parse(text);
    }
  } catch (cause) {
    throw new Error(`${name} is not JSON: pass its content, not its path`, { cause });
  }
  check(value !== null && typeof value === 'object', `${name} is not a JSON object`);
  // JSON.parse keeps the last value of a duplicate key. Another reader may keep the first, which nobody has signed.
  check(!isText || countKeys(text) === countKeys(JSON.stringify(value)), `${name} has a duplicate key`);
  check(typeof value.then !== 'function' && typeof value.json !== 'function', `${name} has not been read: await its content first`);
  return value;
}

// Throws unless the file is valid. Returns the command and its result, or the key and its value, and the kind of the state machine.
export function prove(file, genesisFile) {
  const [given, genesis] = [objectOf(file, 'the receipt'), objectOf(genesisFile, 'the genesis file')];
  // Nobody has signed the rest of a web API's response.
  const proof = given.receipt ?? given.Receipt ?? given;
  check(proof.version === 1 && ['command', 'value'].includes(proof.proves), 'the file is neither a receipt nor a proof of version 1');
  check(Array.isArray(genesis.validators), 'the genesis file lists no validators');
  const [checkProof, checkShape] = proof.proves === 'command' ? [checkCommand, receiptShape]
    : proof.entries === undefined ? [checkSignedValue, signedValueShape] : [checkValue, valueShape];
  checkShape(proof, 'the file');
  const chain = chainIdOf(genesis);
  check(proof.chainId === chain.toString('hex'), 'it belongs to a different chain than the genesis file');
  const history = historyOf(chain, genesis, proof);
  const content = checkProof(chain, history.epochs[proof.epoch], proof);
  requireInHistory(history, proof);
  const named = history.epochs.at(-1).stateMachine;
  const machine = [undefined, 'kv', 'events', 'stored', 'other'].includes(named) ? named : 'typed';
  return { command: undefined, result: undefined, key: undefined, value: undefined, ...content, named, machine, proof };
}
