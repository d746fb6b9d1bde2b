import { prove } from './lib/proofs.mjs';
import { parseExactly, readTyped } from './lib/typed.mjs';

/** @import * as declared from './types.d.ts' */

/** @implements {declared.ReceiptError} */
export class ReceiptError extends Error {
  name = 'ReceiptError';

  /**
   * @param {declared.ReceiptError['code']} code
   * @param {string} message
   * @param {{ cause?: unknown, refusal?: declared.ProvenRefusal }} [details]
   */
  constructor(code, message, details = {}) {
    super(message, details);
    this.code = code;
    this.refusal = details.refusal;
  }
}

function proveOrThrow(receipt, genesis) {
  try {
    return prove(receipt, genesis);
  } catch (cause) {
    throw new ReceiptError('NOT_PROVEN', `not proven: ${cause.message}`, { cause });
  }
}

/** @type {typeof declared.verify} */
export const verify = (receipt, genesis) => {
  const { command, result, member, machine, proof } = proveOrThrow(receipt, genesis);
  const typed = command !== undefined && (machine ?? 'typed') === 'typed' ? readTyped(command, result) : undefined;
  if (typed === undefined)
    throw new ReceiptError('NOT_TYPED', 'the file is valid, but is no receipt of a typed service: the command hotstuff-verify prints it');
  const { name, requestId, failure } = typed;
  const { height, epoch, time = null } = proof;
  const proven = { name, request: parseExactly(typed.request), requestId, member, time, height, epoch };
  if (failure === undefined)
    return { ...proven, result: parseExactly(typed.result) };
  // A caller that reads only the request must not take a refused payment for a payment.
  throw new ReceiptError('NO_EFFECT', `the receipt proves that the request had no effect: ${failure}`, {
    refusal: { ...proven, failure, reason: typed.reason.toString() },
  });
};
