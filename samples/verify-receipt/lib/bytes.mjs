import { createPublicKey, hash, verify } from 'node:crypto';

export const check = (condition, problem) => { if (!condition) throw new Error(problem); };

// Bytes: all numbers are big-endian.
export const hex = text => {
  const bytes = Buffer.from(text, 'hex');
  check(bytes.toString('hex') === text, 'the file has bytes that are not written in hexadecimal digits');
  return bytes;
};
export const int = (value, size) => hex(BigInt(value).toString(16).padStart(2 * size, '0'));
export const tag = text => Buffer.concat([int(text.length, 1), Buffer.from(text)]);
export const field = bytes => Buffer.concat([int(bytes.length, 2), bytes]);
export const varint = value => value < 128 ? Buffer.of(value) : Buffer.concat([Buffer.of(value % 128 + 128), varint(Math.floor(value / 128))]);
export const sha256 = (...parts) => hash('sha256', Buffer.concat(parts), 'buffer');
const keyOf = key => createPublicKey({ key, format: 'raw-public', asymmetricKeyType: 'ed25519' });
export const isSigned = (key, signature, ...message) => verify(null, Buffer.concat(message), keyOf(hex(key)), signature);
export const utf8 = value => new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(value);
