// Reads a member's change feed. It never reconnects, because the host must resume the stream by itself.
import { createInterface } from 'node:readline';
import { Load, small } from './load.mjs';
import { forAll } from './member.mjs';
import { now, within } from './time.mjs';

class Subscriber {
  #stream;
  #last;
  #arrivals = new Map();
  isInOrder = true;

  // Every command is one change, so changes have the notary's numbers.
  async start(member) {
    this.#last = Number((await member.executed()).count);
    this.#stream = await member.open(`/changes?afterNumber=${this.#last}`);
    createInterface({ input: this.#stream }).on('error', () => {}).on('line', line => this.#read(line));
    return this;
  }

  #read(line) {
    if (!line.startsWith('data: '))
      return;
    const number = Number(JSON.parse(line.slice('data: '.length)).answer);
    this.isInOrder &&= number === ++this.#last;
    this.#arrivals.set(number, now());
  }

  lagOf(request) { return (this.#arrivals.get(request.number) ?? Infinity) - request.start; }

  close() { this.#stream.destroy(); }
}

// Subscribes at every member. The returned function ends that, and gives the longest time from a request to its change's arrival.
export async function subscribe() {
  const subscribers = await forAll(member => new Subscriber().start(member));
  const maxLag = load => Math.max(...subscribers.flatMap(subscriber => load.requests.map(request => subscriber.lagOf(request))));
  const first = new Load(small).burst(1);
  if (!await within(60, () => maxLag(first) < Infinity))
    throw new Error('the subscribers receive nothing');

  return async (load, seconds) => {
    await within(seconds, () => maxLag(load) < Infinity);
    subscribers.forEach(subscriber => subscriber.close());
    if (!subscribers.every(subscriber => subscriber.isInOrder))
      throw new Error('a change feed skipped or repeated a change');
    return maxLag(load);
  };
}
