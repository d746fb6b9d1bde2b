import { compact } from './charts.js';
import { byId, setText } from './element.js';
import { faultOf } from './health.js';
import { nameOf, number } from './words.js';

const STATES = {
  live: 'live',
  playback: 'playback',
  paused: 'playback paused',
  connecting: 'connecting…',
  hidden: 'not watching',
  lost: 'no contact',
  unauthorized: 'no access',
  rejected: 'no access',
  replay: 'simulated run',
};

/** The row of key metrics at the top of the page, and the badge that says whether they are current. */
export class Figures {
  /**
   * @param {import('./history.js').History} history
   * @param {import('./metrics.js').Metrics} metrics
   * @param {import('./player.js').Player} player
   */
  constructor(history, metrics, player) {
    Object.assign(this, { history, metrics, player });
    // A live chain has a name, and a simulated one only a hash.
    const { chain, protocol, signatures, leaders, n, f, quorum } = history.cluster;
    const size = `${n} replicas, up to ${f} may be faulty · quorum ${quorum}`;
    setText(byId('what'), `${protocol} · ${size} · ${signatures} · ${leaders} · chain ${player.isLive ? chain : chain.slice(0, 8)}`);
  }

  /**
   * @param {?object} node the serving node's current status, if there is one
   * @param {string} connection `live`, `replay`, or the kind of interruption
   */
  update(node, connection) {
    const { head, isLive, follows, plays } = this.player;
    // Any member of the management cluster can forge the frames of the other replicas.
    const present = this.history.lanes.filter((lane) => (isLive ? lane.id === this.history.cluster.self : !lane.outageAt(head)))
      .filter((lane) => lane.frameAt(head));
    const ahead = present.map((lane) => lane.viewAt(head)).reduce((best, entry) => (best && best.view >= entry.view ? best : entry), null);
    const fault = ahead && this.#faultOf(ahead.leader, node);
    setText(byId('leader'), ahead ? nameOf(ahead.leader) : '–');
    setText(byId('leads'), fault ? `leader, ${fault}` : 'leader');
    byId('leads').parentElement.classList.toggle('failed', Boolean(fault));
    setText(byId('view'), ahead ? number(ahead.view) : '–');
    setText(byId('height'), ahead ? number(Math.max(...present.map((lane) => lane.frameAt(head).committed))) : '–');
    const rate = this.metrics.rates(head, isLive ? Math.max(1, Math.round(2_000 / this.metrics.width)) : 10);
    setText(byId('rate'), ahead && rate.commands !== null ? compact(rate.commands) : '–');
    const state = connection !== 'live' || follows ? connection : plays ? 'playback' : 'paused';
    document.body.dataset.connection = connection;
    byId('state').dataset.state = state;
    setText(byId('state'), STATES[state]);
  }

  #faultOf(leader, node) {
    const { head, isLive, follows } = this.player;
    if (!isLive) return this.history.byId.get(leader)?.outageAt(head)?.kind;
    return follows ? faultOf(node, leader)?.replace('notReady', 'not ready') : undefined;
  }
}
