/** The content of a file or of an HTTP response: its text, its bytes, or the parsed JSON. */
export type Content = string | Uint8Array | ArrayBuffer | object;

/** A command or query that the replicas have executed. */
export interface ProvenRequest<Request = unknown> {
  /** The name of the request's type, such as `Pay`. Check it: a valid receipt can be of any request of the chain. */
  name: string;
  /** The request. A number that JavaScript would round is a string with the exact digits. */
  request: Request;
  /** A command's id in hexadecimal digits; null for a query. Receipts with the same id may show one execution. */
  requestId: string | null;
  /** The member whose client has sent the request; null without a `time`, or on a chain without authorities. */
  member: { id: string; name: string } | null;
  /** The block's time, such as `2030-12-31T23:59:59.000Z`; null if the request ran before typed format 6. */
  time: string | null;
  /** The block that has the request. */
  height: number;
  /** The epoch of the replicas that have signed. */
  epoch: number;
}

/** A request that has succeeded. */
export interface Proven<Request = unknown, Result = unknown> extends ProvenRequest<Request> {
  /** The result. A number that JavaScript would round is a string with the exact digits. */
  result: Result;
}

/** A request that has changed nothing. */
export interface ProvenRefusal extends ProvenRequest {
  /** The kind, such as `refused` or `denied`. */
  failure: string;
  /** A refusal's code, and on a further line its message, or the reason of another failure. It may be empty. */
  reason: string;
}

/** A receipt does not prove that a request has succeeded. */
export class ReceiptError extends Error {
  private constructor();
  /** `NOT_PROVEN` for an invalid receipt, `NO_EFFECT` for a valid one of a refusal, and `NOT_TYPED` for a valid one of plain bytes. */
  readonly code: 'NOT_PROVEN' | 'NO_EFFECT' | 'NOT_TYPED';
  /** What the receipt proves, if the code is `NO_EFFECT`. */
  readonly refusal: ProvenRefusal | undefined;
}

/**
 * Verifies a receipt of a typed service offline, and returns the request and the result that the replicas have signed.
 * The type arguments are not checked at run time.
 *
 * @param receipt A receipt, or a web API's response `{"answer":…,"receipt":…}`, whose unsigned `answer` is ignored.
 * @param genesis The chain's genesis file. It decides whom you trust, so do not take it from the sender of the receipt.
 * @throws {ReceiptError} Unless the receipt proves that the request has succeeded.
 */
export function verify<Request = unknown, Result = unknown>(receipt: Content, genesis: Content): Proven<Request, Result>;
