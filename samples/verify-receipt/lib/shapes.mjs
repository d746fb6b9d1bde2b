// The schema of the files. A value of another type is rejected, and so is an unknown field.
import { check } from './bytes.mjs';

const shape = (kind, isGood) => (value, name) => check(isGood(value), `${name} is not ${kind}`);
const long = shape('a whole number from 0 to 2^53', value => Number.isSafeInteger(value) && value >= 0);
const integer = shape('a whole number from 0 to 2^31', value => Number.isInteger(value) && value >= 0 && value < 2 ** 31);
const bytes = shape('bytes in lower-case hexadecimal digits',
  value => typeof value === 'string' && value.length % 2 === 0 && !/[^0-9a-f]/.test(value));
const digest = shape('a digest', value => typeof value === 'string' && /^[0-9a-f]{64}$/.test(value));
const text = shape('text', value => typeof value === 'string');
const listOf = item => (value, name) => {
  check(Array.isArray(value), `${name} is not a list`);
  value.forEach((each, i) => item(each, `${name}[${i}]`));
};
const object = fields => (value, name) => {
  check(value !== null && typeof value === 'object', `${name} is not an object`);
  Object.keys(value).forEach(key => check(Object.hasOwn(fields, key), `${name} has an unknown field ${key}`));
  Object.entries(fields).forEach(([key, field]) => field(value[key], `${name}.${key}`));
};

const common = { version: integer, proves: text, chainId: digest, epoch: long, height: long, handovers: listOf(bytes) };
const signed = { replica: integer, signature: bytes };
const optional = field => (value, name) => value === undefined || field(value, name);
export const receiptShape = (proof, name) => object({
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
export const valueShape = object({
  ...common, block: digest, count: integer, key: bytes, entries: listOf(entryShape), signatures: listOf(object(signed)),
});
export const signedValueShape = (proof, name) => object({
  ...common, block: digest, key: bytes, ...proof.value === undefined ? {} : { value: bytes }, signatures: listOf(object(signed)),
})(proof, name);
