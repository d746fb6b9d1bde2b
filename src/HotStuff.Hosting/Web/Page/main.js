import { App } from './app.js';
import { Clock } from './clock.js';
import { byId, setText } from './element.js';
import { Feed } from './feed.js';
import { fromNode } from './tables.js';
import { Health } from './health.js';
import { History } from './history.js';
import { Matching } from './matching.js';
import { Metrics } from './metrics.js';
import { Narration } from './narration.js';
import { Player } from './player.js';
import { STALE, Watch } from './watch.js';
import { members, nameOf } from './words.js';

/** Frames arrive every 100 ms. The display lags by this many milliseconds, so that it moves smoothly. */
const BEHIND = 250;
const SETTLED = 200;
const TICK = 100;

const now = () => performance.timeOrigin + performance.now();

/** The page of a running node. It adds the node's feed to a history, and follows the end of that history. */
class Live {
  constructor() {
    this.app = null;
    this.health = new Health();
    /** When the node's status, or else the wait for it, is out of date. */
    this.expires = now() + STALE;
    this.feed = new Feed('api/v1', {
      cluster: (cluster) => this.#meet(cluster),
      frame: (frame) => this.watch.hear(frame, this.clock.shift(frame.replica, frame.at, now()), now()),
      node: (node) => this.#showNode(node),
      blocks: (blocks) => this.#showBlocks(blocks),
      evidence: (evidence) => this.app.tables.showEvidence(evidence),
      interrupted: (why) => {
        this.watch?.interrupt(why.kind === 'hidden');
        this.#withdraw(why);
      },
    });
    setInterval(() => this.#tick(), TICK);
  }

  /** After a reconnection, a different node may respond. If it belongs to another chain or is another replica, the page reloads. */
  #meet(cluster) {
    this.clock = new Clock();
    if (this.history) {
      if (this.history.cluster.chain !== cluster.chain || this.history.cluster.self !== cluster.self) this.#reload();
      return;
    }
    for (const { id, member } of cluster.replicas) members.set(id, member);
    // A node that only follows the chain is not among the replicas.
    const ids = new Set([...cluster.replicas.map(({ id }) => id), cluster.self]);
    const replicas = [...ids].map((id) => ({ ...cluster.replicas.find((replica) => replica.id === id), id, name: nameOf(id) }));
    this.history = new History({ ...cluster, replicas });
    this.watch = new Watch(this.history);
    const narration = new Narration(this.history);
    const metrics = new Metrics(1_000, 600, false);
    const matching = new Matching((message) => this.history.addMessage(message));
    for (const listener of [narration, matching, metrics]) this.history.listen(listener);
    this.app = new App(this.history, new Player(this.history, narration, () => now() - BEHIND), narration, metrics);
    this.health.history = this.history;
    setText(byId('title'), `${nameOf(cluster.self)} · HotStuff`);
    this.#withdraw({ kind: 'connecting' });
    this.app.run();
  }

  #showNode(node) {
    // Another epoch may have other replicas.
    if (node.epoch > this.history.cluster.epoch) this.#reload();
    if (this.isOutdated) return;
    this.expires = now() + STALE;
    this.health.show(node);
    this.app.showStatus(node, 'live');
  }

  #showBlocks(blocks) {
    this.app.nodeBlocks = fromNode(blocks);
    this.app.replicas.noteBlocks(blocks);
  }

  /** Takes back all that the node's last status said about the present. @param {import('./feed.js').Interruption} why */
  #withdraw(why) {
    this.expires = why.kind === 'connecting' ? now() + STALE : Infinity;
    this.health.withdraw(why);
    if (this.app) this.app.showStatus(null, why.kind);
  }

  #reload() {
    if (!this.isOutdated) location.reload();
    this.isOutdated = true;
  }

  #tick() {
    // A frozen node keeps its connections open.
    if (now() > this.expires) this.#withdraw({ kind: 'lost' });
    this.watch?.check(now());
    this.history?.settle(now() - SETTLED);
  }
}

// The node has exchanged a token in the address for a cookie. A shared screen or a copied link must not show it.
if (location.search) history.replaceState(null, '', location.pathname);

export const live = new Live();
