// Reads the requests and results of a typed service (docs/internals/typed-encoding.md).
import { check, utf8 } from './bytes.mjs';

const failures = {
  1: 'refused', 2: 'not understood', 3: 'failed', 4: 'too late', 5: 'request id reused', 6: 'denied', 7: 'deadline out of range',
  12: 'no room for the response', 13: 'rows were being migrated',
};

function jsonText(bytes) {
  const text = utf8(bytes);
  JSON.parse(text);
  return text;
}

// Undefined unless the bytes are a request and a result of a typed service.
export function readTyped(command, stored) {
  const isCommand = command[0] === 1 || command[0] === 2;
  const call = command.subarray(isCommand ? 25 : 1);
  const result = isCommand && stored[0] === 11 ? stored.subarray(1) : stored;
  try {
    check((isCommand || command[0] === 3) && call.length > call[0] && (result[0] === 0 || result[0] in failures), 'not typed');
    return {
      name: utf8(call.subarray(1, 1 + call[0])),
      requestId: isCommand ? command.toString('hex', 1, 17) : null,
      request: jsonText(call.subarray(1 + call[0])),
      // The response to a query starts with the number of the last change.
      result: result[0] === 0 ? jsonText(result.subarray(isCommand ? 1 : 9)) : '',
      failure: failures[result[0]],
      reason: result.subarray([0, 4, 7].includes(result[0]) ? result.length : 1),
    };
  } catch {
    return undefined;
  }
}

// A typed refusal or failure can have the bytes of a get or delete of the key-value store.
export function fitsStore(command, result) {
  const isNotFound = result.length === 1 && result[0] === 3;
  return command[0] === 1 && (result[0] === 1 || isNotFound) || command[0] === 3 && isNotFound;
}

// Calls the function for each token of valid JSON that is a string, a number or white space, and inserts what it returns.
export function mapTokens(json, map) {
  const parts = [];
  const tokens = /"|\s+|-?\d[\d.eE+-]*/g;
  let end = 0;
  for (let found; (found = tokens.exec(json)); tokens.lastIndex = end) {
    parts.push(json.slice(end, found.index));
    end = tokens.lastIndex;
    if (found[0] === '"') {
      // A regular expression would overflow its stack on a long string with many escapes.
      while (json[end] !== '"')
        end += json[end] === '\\' ? 2 : 1;
      end++;
    }
    parts.push(map(json.slice(found.index, end)));
  }
  return parts.join('') + json.slice(end);
}

function significantDigits(number) {
  const digits = number.split(/e/i)[0].replace(/\D/g, '');
  let [first, end] = [0, digits.length];
  while (first < end && digits[first] === '0')
    first++;
  while (first < end && digits[end - 1] === '0')
    end--;
  return digits.slice(first, end);
}

const isExact = number => /^-?\d+$/.test(number)
  ? Number.isSafeInteger(Number(number))
  : significantDigits(`${Number(number)}`) === significantDigits(number);

// JSON.parse alone would round a long or a decimal, and so return a value that nobody has signed.
export const parseExactly = json => JSON.parse(mapTokens(json, token => /^[-\d]/.test(token) && !isExact(token) ? `"${token}"` : token));
