import { App } from './app.js';
import { Clock } from './clock.js';
import { Feed } from './feed.js';
import { fromNode } from './tables.js';
import { Health } from './health.js';
import { History } from './history.js';
import { Matching } from './matching.js';
import { Metrics } from './metrics.js';
import { Narration } from './narration.js';
import { Player } from './player.js';
import { members, nameOf } from './words.js';

/** Frames arrive every 100 ms. The display lags by this many milliseconds, so that it moves smoothly. */
const BEHIND = 250;
const SETTLED = 200;
const SILENT = 700;
const WATCH = 100;

const now = () => performance.timeOrigin + performance.now();

/** The page of a running node. It adds the node's feed to a history, and follows the end of that history. */
class Live {
  constructor() {
    this.clock = new Clock();
    this.app = null;
    this.state = 'connecting';
    /** The latest events of the node. The first ones arrive before the cluster's description, and blocks are sent only when they change. */
    this.latest = {};
    this.feed = new Feed('api/v1', {
      cluster: (cluster) => this.#meet(cluster),
      frame: (frame) => this.history?.addFrame(frame, this.clock.shift(frame.replica, frame.at, now())),
      node: (node) => this.#show({ node }),
      blocks: (blocks) => this.#show({ blocks }),
      evidence: (evidence) => this.#show({ evidence }),
      state: (state) => this.#connect(state),
    });
    setInterval(() => this.#watch(), WATCH);
  }

  /** After a reconnection, a different node may respond. If it belongs to another chain or is another replica, the page reloads. */
  #meet(cluster) {
    this.clock = new Clock();
    if (this.history?.cluster.chain === cluster.chain && this.history.cluster.self === cluster.self) return;
    if (this.history) {
      location.reload();
      return;
    }
    for (const { id, member } of cluster.replicas) members.set(id, member);
    // A node that only follows the chain is not among the replicas.
    const ids = new Set([...cluster.replicas.map(({ id }) => id), cluster.self]);
    const replicas = [...ids].map((id) => ({ ...cluster.replicas.find((replica) => replica.id === id), id, name: nameOf(id) }));
    this.history = new History({ ...cluster, replicas });
    const narration = new Narration(this.history);
    const metrics = new Metrics(1_000, 600, false);
    const matching = new Matching((message) => this.history.addMessage(message));
    for (const listener of [narration, matching, metrics]) this.history.listen(listener);
    this.app = new App(this.history, new Player(this.history, () => now() - BEHIND), narration, metrics);
    this.health = new Health(cluster);
    this.#connect(this.state);
    this.#show(this.latest);
    this.app.run();
  }

  #show(events) {
    Object.assign(this.latest, events);
    if (!this.app) return;
    const { node, blocks, evidence } = events;
    if (blocks) this.app.nodeBlocks = fromNode(blocks);
    if (blocks) this.app.replicas.noteBlocks(blocks);
    if (evidence) this.app.tables.showEvidence(evidence);
    if (!node) return;
    // Another epoch may have other replicas.
    if (node.epoch > this.history.cluster.epoch) location.reload();
    this.health.show(node);
    this.app.replicas.node = node;
    this.app.tables.showNode(node);
  }

  #connect(state) {
    this.state = state;
    this.connected = state === 'live' ? now() : Infinity;
    if (this.app) this.app.figures.connection = state;
  }

  #watch() {
    if (!this.history) return;
    if (!this.health.check(this.state !== 'reconnecting')) this.app.replicas.node = null;
    this.history.settle(now() - SETTLED);
    // Without a connection no frames arrive, so silence says nothing about a replica.
    if (now() - this.connected > SILENT) this.history.hearSilence(now(), SILENT);
  }
}

export const live = new Live();
