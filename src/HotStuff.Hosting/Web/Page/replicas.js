import { byId, setRows, setText } from './element.js';
import { faultOf } from './health.js';
import { duration, idOf, list, nameOf, number } from './words.js';

/** The table of replicas. It shows their own reports if any arrive, and otherwise what the serving node has seen of each. */
export class Replicas {
  /**
   * @param {import('./history.js').History} history
   * @param {import('./player.js').Player} player
   */
  constructor(history, player) {
    Object.assign(this, { history, player });
    /** The height of each replica's newest committed proposal. @type {Map<number, number>} */
    this.proposed = new Map();
  }

  /** @param {object[]} blocks the node's newest blocks, highest first */
  noteBlocks(blocks) {
    for (const { state, height, proposer } of blocks.toReversed()) {
      if (state === 'committed' && height > 0) this.proposed.set(proposer, height);
    }
  }

  /** @param {?object} node the serving node's current status, if there is one */
  update(node) {
    const { history, player } = this;
    const hasReports = !player.isLive || history.lanes.length > 1;
    byId('reported').hidden = !hasReports;
    byId('observed').hidden = hasReports;
    const seenOf = (id) => node?.health.replicas.find((replica) => replica.id === id);
    setRows('replicas', history.cluster.replicas.map(({ id, name, host }) => {
      const seen = seenOf(id);
      const lane = history.byId.get(id);
      const condition = seen ? conditionOf(seen, lane) : node ? 'does not vote' : 'unknown';
      const details = hasReports ? reportOf(lane, player.head) : [this.#lastMessage(id, seen), node ? this.#lastBlock(id) : '', host];
      return [name, ...(player.isLive ? [condition] : []), ...details];
    }));
    history.cluster.replicas.forEach(({ id }, row) => {
      // Like the verdict, the highlight of a live page ignores unsigned reports.
      const isFaulty = player.isLive ? faultOf(node, id) !== undefined : Boolean(history.byId.get(id).outageAt(player.head));
      byId('replicas').children[row].classList.toggle('faulty', isFaulty);
    });
    setText(byId('unreported'), node ? whyUnreported(node, history) : '');
  }

  #lastMessage(id, seen) {
    if (id === this.history.cluster.self) return 'this node';
    if (typeof seen?.silentS !== 'number') return '';
    return seen.silentS < 1 ? 'now' : `${duration(1000 * seen.silentS)} ago`;
  }

  #lastBlock(id) {
    return this.proposed.has(id) ? `height ${number(this.proposed.get(id))}` : '';
  }
}

function conditionOf({ findings }, lane) {
  // A paused replica counts as working until the node has noticed its silence, although the node only knows that it is connected.
  return findings.map(({ text }) => text).join('; ') || (lane.outage?.kind === 'paused' ? 'connected' : 'working');
}

/** Explains why replicas that work have no lane. */
function whyUnreported(node, history) {
  const names = node.health.replicas.filter(({ id, state }) => state === 'working' && history.rowOf(id) < 0).map(({ id }) => nameOf(id));
  if (names.length === 0) return '';
  return node.members.length === 0
    ? `This page shows what ${nameOf(node.id)} has seen itself. To ask the other replicas, run hotstuff status.`
    : `There are no reports from ${list(names)}, because only members of the management cluster send them. The verdict does not need them.`;
}

function reportOf(lane, at) {
  const frame = lane.frameAt(at);
  const outage = lane.outageAt(at);
  if (!frame) return [outage?.kind === 'unknown' ? 'unknown' : 'no reports', '', '', '', '', '', ''];
  const { view, leader } = lane.viewAt(at) ?? frame;
  return [
    outage ? outage.kind : leader === lane.id ? 'leads' : 'follows',
    number(view),
    idOf(leader),
    number(frame.committed),
    number(frame.lockedView),
    number(frame.highQcView),
    number(frame.timeouts),
  ];
}
