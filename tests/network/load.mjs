// Sends commands, and keeps the books of what was acknowledged.
import { setMaxListeners } from 'node:events';
import { forAll, members } from './member.mjs';
import { log } from './log.mjs';
import { now, sleep, within } from './time.mjs';

export const [small, large] = [100, 60_000];

// Every request of the run. The index is its document, and an acknowledged one has the number that the notary gave it.
export const books = [];

export class Load {
  #bytes;
  #abort = new AbortController();
  #isOpen = true;
  requests = [];
  failures = 0;

  constructor(bytes) {
    this.#bytes = bytes;
    setMaxListeners(0, this.#abort.signal);
  }

  get acknowledged() { return this.requests.filter(request => request.number).length; }

  get maxLatency() { return this.requests.reduce((max, request) => Math.max(max, (request.end ?? Infinity) - request.start), 0); }

  // Retries with the same Idempotency-Key, as the manual tells callers to.
  async send(member, { retries = true } = {}) {
    const request = { document: books.length, start: now() };
    books.push(request);
    this.requests.push(request);
    const options = { method: 'POST', headers: { 'Idempotency-Key': `document-${request.document}` }, signal: this.#abort.signal };
    do {
      const response = await member.call(`/documents/${request.document}?bytes=${this.#bytes}`, options);
      if (response.status === 200)
        Object.assign(request, { number: Number(response.body), end: now() });
      if (response.status === 200 || options.signal.aborted)
        return;
      this.failures++;
      log('requests', `${member.name}, after ${(now() - request.start).toFixed(1)} s: ${JSON.stringify(response)}`);
      await sleep(1);
    } while (retries);
  }

  burst(count, senders = members) {
    for (let i = 0; i < count; i++)
      this.send(senders[i % senders.length]);
    return this;
  }

  // Each caller of each sender waits for its response, and then for the pause.
  closedLoop({ callers = 1, pause = 0, senders = members, count = Infinity }) {
    forAll(async member => {
      while (this.#isOpen && this.requests.length < count) {
        await this.send(member);
        await sleep(pause);
      }
    }, Array(callers).fill(senders).flat());
    return this;
  }

  // Requests arrive whether or not earlier ones were answered, up to a limit for each member, and are not retried.
  openLoop({ perSecond, maxInFlight }) {
    forAll(async member => {
      let inFlight = 0;
      for (let due = now(); this.#isOpen; due += members.length / perSecond) {
        if (inFlight < maxInFlight) {
          inFlight++;
          this.send(member, { retries: false }).then(() => inFlight--);
        }
        await sleep(due - now());
      }
    });
    return this;
  }

  // Starts no more requests, and abandons those that take longer than this. Returns whether all were acknowledged.
  async finish(seconds) {
    this.#isOpen = false;
    const isComplete = await within(seconds, () => this.acknowledged === this.requests.length);
    this.#abort.abort();
    return isComplete;
  }
}
