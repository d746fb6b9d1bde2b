/** In milliseconds: how long a hidden page stays connected, how long a connection may deliver nothing, and the pause before a retry. */
const LINGER = 5_000;
const TIMEOUT = 15_000;
const RETRY = 1_000;

/**
 * Why no events arrive. `detail` is the node's reason for a rejection.
 * @typedef {{kind: 'connecting'|'lost'|'hidden'|'unauthorized'|'rejected', detail?: string}} Interruption
 */

/**
 * Callbacks for the events of a node.
 * @typedef {object} Hearers
 * @property {(cluster: object) => void} cluster called before the other events of each connection
 * @property {(frame: object) => void} frame
 * @property {(node: object) => void} node
 * @property {(blocks: object[]) => void} blocks
 * @property {(evidence: object[]) => void} evidence
 * @property {(why: Interruption) => void} interrupted
 */

/**
 * Subscribes to the node's events while the page is visible. A page that stays hidden disconnects, so that replicas can stop reporting.
 * It uses fetch, because an EventSource neither tells why it was rejected nor notices a peer that has vanished.
 */
export class Feed {
  /**
   * @param {string} base the base URL of the API
   * @param {Hearers} hearers
   */
  constructor(base, hearers) {
    Object.assign(this, { base, hearers });
    /** Ends the current connection and its retries; null while the page is hidden. @type {?AbortController} */
    this.connection = null;
    document.addEventListener('visibilitychange', () => this.#followVisibility());
    this.#connect();
    this.#followVisibility();
  }

  async #connect() {
    const connection = new AbortController();
    this.connection = connection;
    let why = { kind: 'lost' };
    try {
      await this.#read(connection);
    } catch (error) {
      if (error instanceof Rejection) why = { kind: error.status === 401 ? 'unauthorized' : 'rejected', detail: error.message };
    }
    connection.abort();
    if (this.connection !== connection) return;
    this.hearers.interrupted(why);
    setTimeout(() => this.connection === connection && this.#connect(), RETRY);
  }

  async #read(connection) {
    const inTime = async (promise) => {
      const timer = setTimeout(() => connection.abort(), TIMEOUT);
      return promise.finally(() => clearTimeout(timer));
    };
    const get = async (what) => {
      const response = await fetch(`${this.base}/${what}`, { signal: connection.signal });
      if (!response.ok) throw new Rejection(response.status, await response.json().catch(() => null));
      return response;
    };
    const ask = (what) => inTime(get(what).then((response) => response.json()));

    this.#deliver('cluster', await ask('cluster'));
    const reader = (await inTime(get('feed'))).body.pipeThrough(new TextDecoderStream()).getReader();
    let evidence = -1;
    let rest = '';
    for (let chunk = await inTime(reader.read()); !chunk.done; chunk = await inTime(reader.read())) {
      const events = (rest + chunk.value).split('\n\n');
      rest = events.pop();
      for (const event of events) {
        const [, name, json] = /^event: (frame|node|blocks)\ndata: (.*)$/s.exec(event) ?? [];
        if (!name) continue;
        const data = JSON.parse(json);
        this.#deliver(name, data);
        if (name !== 'node' || data.evidence === evidence) continue;
        evidence = data.evidence;
        // After a failure, the next status asks again.
        ask('evidence').then((list) => this.#deliver('evidence', list), () => (evidence = -1));
      }
    }
  }

  /** An error in the page must not look like a lost connection. */
  #deliver(name, data) {
    try {
      this.hearers[name](data);
    } catch (error) {
      reportError(error);
    }
  }

  #followVisibility() {
    clearTimeout(this.linger);
    if (document.hidden) {
      this.linger = setTimeout(() => {
        this.connection?.abort();
        this.connection = null;
        this.hearers.interrupted({ kind: 'hidden' });
      }, LINGER);
    } else if (!this.connection) {
      this.hearers.interrupted({ kind: 'connecting' });
      this.#connect();
    }
  }
}

class Rejection extends Error {
  /** @param {number} status @param {?{detail?: string}} problem */
  constructor(status, problem) {
    super(problem?.detail ?? `HTTP status ${status}`);
    this.status = status;
  }
}
