#!/usr/bin/env node
// Checks a receipt, a web API's response with one, or a proof of a value, with nothing but Node.js and the genesis file:
//   node verify.mjs receipt.json genesis.json [kv|typed|other]
import { readFileSync } from 'node:fs';
import { check } from './lib/bytes.mjs';
import { prove } from './lib/proofs.mjs';
import { fitsStore, mapTokens, readTyped } from './lib/typed.mjs';

// A client's bytes in full and in ASCII, so that no separator, look-alike letter or run of spaces can imitate something else.
const exact = (string, escape) => string.replace(/ {2}/g, ` ${escape(' ')}`).replace(/[^ -~]/g, escape);
const code = (letter, digits) => letter.charCodeAt(0).toString(16).padStart(digits, '0');
const word = value => {
  const letters = value.toString('latin1');
  return /^[\w./:@+-]+$/.test(letters) ? letters : `"${exact(letters.replace(/["\\]/g, '\\$&'), letter => `\\x${code(letter, 2)}`)}"`;
};
const json = text => exact(mapTokens(text, token => token.trim()), letter => `\\u${code(letter, 4)}`);

// A chain need not name its state machine.
function describe(command, result, machine) {
  const typed = machine === undefined || machine === 'typed' ? readTyped(command, result) : undefined;
  if (typed === undefined)
    return [];
  if (machine === undefined && fitsStore(command, result))
    return [['shown as', 'bytes, because they fit both the key-value store and a typed service; choose with the argument kv or typed']];
  const { name, request, requestId, failure, reason } = typed;
  return [
    ['assuming', 'the chain runs a typed service'],
    ['command', `${word(Buffer.from(name))} ${json(request)}`],
    ['result', failure ? `NO EFFECT: ${failure}${reason.length > 0 ? ` ${word(reason)}` : ''}` : json(typed.result)],
    ['request', requestId ? `${requestId} (a retry has the same id, and does not run again)` : 'a query'],
  ];
}

try {
  const [file, genesis, given] = process.argv.slice(2);
  check(genesis !== undefined, 'the arguments are the receipt, the genesis file, and optionally kv, typed or other');
  check([undefined, 'kv', 'typed', 'other'].includes(given), 'the state machine must be kv, typed or other');
  const { command, result, member, key, value, named, machine, proof } = prove(readFileSync(file), readFileSync(genesis));
  check(named === undefined || [undefined, 'other', machine].includes(given), `the chain's state machine is ${named}`);
  if (command === undefined) {
    console.log(`proven: key ${key} had ${value === undefined ? 'no value' : `the value ${value}`} at height ${proof.height}`);
  } else {
    console.log(`proven: command ${proof.command} was executed at height ${proof.height} with result ${proof.result}`);
    const origin = [['time', proof.time], ['member', member && `${member.name} (${member.id})`]].filter(([, line]) => line);
    [...origin, ...describe(command, result, given ?? machine)].forEach(([what, line]) => console.log(`  ${what.padEnd(11)}${line}`));
  }
} catch (error) {
  console.error(`not proven: ${error.message}`);
  process.exitCode = 1;
}
