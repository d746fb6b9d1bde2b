// The schema of the files. Each shape returns the value in its canonical form, or throws what "hotstuff verify" says about it.
import { check } from './bytes.mjs';

export const oneLine = text => text.replace(/\p{Cc}/gu, '?');
const shown = text => oneLine(text.slice(0, 40)) + (text.length > 40 ? '...' : '');
export const describe = value => typeof value === 'string' ? `the text "${shown(value)}"`
  : Array.isArray(value) ? 'a list' : isObject(value) ? 'an object' : shown(`${value?.rawJSON ?? value}`);
export const isObject = value => value !== null && typeof value === 'object' && !Array.isArray(value) && !JSON.isRawJSON(value);

const shape = (allowed, isGood, given = describe) => (value, name) => {
  check(value !== undefined, `${name} is missing`);
  if (!isGood(value))
    throw new Error(`${name} is ${given(value)}; allowed: ${allowed}`);
  return value;
};
const optional = field => (value, name) => value === undefined ? undefined : field(value, name);
const integer = (min, max = 2 ** 31 - 1) =>
  shape(min === max ? `${min}` : `${min} to ${max}`, value => Number.isInteger(value) && value >= min && value <= max);
const long = min => shape(`${min} and more`, value => Number.isSafeInteger(value) && value >= min);
const text = shape('a text', value => typeof value === 'string');
const textThatIs = (allowed, isGood) => (value, name) => shape(allowed, isGood, given => `"${shown(given)}"`)(text(value, name), name);
const oneOf = (...allowed) => textThatIs(allowed.join(', '), value => allowed.includes(value));
const hexThatIs = (allowed, isGood) => (value, name) =>
  textThatIs(allowed, given => !/[^0-9a-f]/i.test(given) && isGood(given))(value, name).toLowerCase();
const bytes = hexThatIs('hexadecimal digits, two for each byte', ({ length }) => length % 2 === 0);
const sized = size => hexThatIs(`${2 * size} hexadecimal digits`, ({ length }) => length === 2 * size);
const digest = sized(32);
const listOf = item => (value, name) => shape('a list', Array.isArray)(value, name).map((each, i) => item(each, `${name}[${i}]`, i));
const object = fields => (value, name) => {
  shape('an object', isObject)(value, name);
  const at = key => name === '' ? key : `${name}.${key}`;
  const read = Object.fromEntries(Object.entries(fields).map(([key, field]) => [key, field(value[key], at(key))]));
  Object.keys(value).forEach(key => check(Object.hasOwn(fields, key), `${at(shown(key))} is not a known key`));
  return read;
};

// The tag, the version, the end, the signature and the header of the change.
const handovers = listOf(hexThatIs('the end of an epoch', value => value.length % 2 === 0 && value.length > 2 * (19 + 80 + 2 + 32)
  && /^11686f7473747566662f68616e646f76657201/i.test(value)));
const time = textThatIs('a time such as 2030-12-31T23:59:59.000Z',
  value => value.length === 24 && Date.parse(value) > 0 && new Date(value).toISOString() === value);
const common = { version: integer(1, 1), proves: oneOf('command', 'value'), chainId: digest, epoch: long(0), height: long(0), handovers };
const signed = { replica: integer(0), signature: sized(64) };
const receiptShape = proof => object({
  ...common, time: optional(time), ...proof.time !== undefined && { member: optional(digest) },
  client: sized(16), sequence: long(1), command: bytes, result: bytes,
  batch: optional(object({ position: integer(0), count: integer(1), salt: digest, path: listOf(digest) })),
  signatures: listOf(object({
    ...signed, ...proof.time !== undefined && { view: integer(0, Number.MAX_SAFE_INTEGER) },
    before: listOf(digest), after: listOf(digest), ...proof.batch && { path: optional(listOf(digest)) },
  })),
});
const entryShape = (entry, name) => object({
  position: integer(0), key: bytes, ...entry?.value === undefined ? { valueDigest: digest } : { value: bytes }, path: listOf(digest),
})(entry, name);
const valueShape = proof => object({
  ...common, block: digest, key: bytes, signatures: listOf(object(signed)),
  ...proof.entries === undefined ? { value: optional(bytes) } : { count: integer(0), entries: listOf(entryShape) },
});

export function readProof(given) {
  // Nobody has signed the rest of a web API's response.
  const name = ['receipt', 'Receipt'].find(key => isObject(given[key])) ?? '';
  const proof = name === '' ? given : given[name];
  check(proof.proves !== undefined || proof.validators === undefined, 'the file is a genesis file; allowed: a receipt or proof');
  return (proof.proves === 'value' ? valueShape : receiptShape)(proof)(proof, name);
}

const port = integer(1, 65535);
const validator = (value, name, position) => object({
  index: integer(position, position), identityKey: digest, shareKey: bytes,
  host: text, consensusPort: port, clientPort: port, opsPort: port, httpPort: port, commandPort: port,
})(value, name);
const [limit, quota] = [integer(0), optional(long(1))];
const authorities = object({ authorities: listOf(digest) });
const genesisShape = object({
  version: integer(1, 1), chain: text, protocol: text, leaders: text, signatures: text,
  limits: object({
    maxBlockCommands: limit, maxBlockBytes: limit, maxCommandBytes: limit, clientWindow: limit, maxSessions: limit, snapshotBlocks: limit,
    snapshotBytes: limit, maxResultBytes: optional(limit), storageQuota: quota, responseQuota: quota, historyQuota: quota,
  }),
  blocks: optional(integer(3, 3)), checkpoints: optional(oneOf('pages')), typedFormat: optional(integer(2, 6)),
  stateMachine: optional(text), stateMachineVersion: optional(integer(1)),
  clients: optional((value, name) => (isObject(value) ? authorities : oneOf('open'))(value, name)),
  owners: optional(listOf(object({ name: text, id: digest, keys: listOf(digest), replicas: listOf(integer(0)) }))),
  validators: listOf(validator), commitments: optional(listOf(bytes)),
  members: optional(listOf(shape('an object', isObject))), addresses: optional(listOf(text)), handovers: optional(handovers),
});

export function readGenesis(given) {
  check(given.proves === undefined, 'the file is a receipt or proof; allowed: a genesis file');
  return genesisShape(given, '');
}
