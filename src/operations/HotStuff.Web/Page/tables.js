import { byId, element, setText } from './element.js';
import { CONDITIONS } from './health.js';
import { duration, list, nameOf, number } from './words.js';

const MOST_EVENTS = 30;

/** The tables: a text version of the lanes, and the node's own status. */
export class Tables {
  /**
   * @param {import('./history.js').History} history
   * @param {import('./narration.js').Narration} narration
   * @param {import('./player.js').Player} player
   */
  constructor(history, narration, player) {
    Object.assign(this, { history, narration, player });
    this.shown = new Map();
    /** The serving node's current status; null in a simulated run, and while the node does not answer. */
    this.node = null;
  }

  update() {
    const { head } = this.player;
    const verified = (lane) => (this.player.isLive ? [conditionOf(this.node, lane.id)] : []);
    this.#fill('replicas', this.history.lanes.map((lane) => [lane.name, ...verified(lane), ...reportOf(lane, head)]));
    setText(byId('unreported'), this.node ? whyUnreported(this.node, this.history) : '');
    const { items } = this.narration.sentences;
    const last = this.narration.sentences.countTo(head);
    const told = items.slice(Math.max(0, last - MOST_EVENTS), last).reverse();
    this.#keep('events', told.map(({ at, text }) => [this.player.isLive ? timeOfDay(at) : `${at.toFixed(1)} ms`, text]), ([when, text]) =>
      element('li', {}, element('span', { class: 'when' }, when), ` ${text}`));
  }

  /** @param {object[]} evidence */
  showEvidence(evidence) {
    byId('no-evidence').hidden = evidence.length > 0;
    this.#fill('evidence', evidence.map(({ culprit, view, kind, text }) => [typeof culprit === 'number' ? nameOf(culprit) : culprit, view, kind, text]));
  }

  /** @param {object} node */
  showNode(node) {
    this.node = node;
    this.#showService(node.service);
    this.#keep('members', node.members ?? [], (member) => element('li', {}, member));
    const refusals = Object.entries(node.refusals ?? {}).filter(([, count]) => count > 0);
    byId('no-refusals').hidden = refusals.length > 0;
    this.#fill('refusals', refusals.sort((a, b) => b[1] - a[1]));
    this.#fill('facts', [
      ['version', node.version],
      ['uptime', duration(node.uptimeS * 1000)],
      ['CPU time', duration(node.cpuS * 1000)],
      ['memory', `${number(node.rssMb)} MB`],
      ['authenticated peers', node.peers],
      ['commands waiting', number(node.pending)],
      ['views timed out', number(node.timeouts)],
      ['commands executed', number(node.commands)],
      ['blocks committed', number(node.blocks)],
      ['locked view', number(node.lockedView)],
      ['highest certified view', number(node.highQcView)],
      ['certified snapshot', node.checkpoint ? `height ${number(node.checkpoint)}` : 'none'],
      ['oldest block kept', `height ${number(node.oldest ?? 0)}`],
      ['ready', node.ready ? 'yes' : 'no'],
    ]);
    setText(byId('node-name'), nameOf(Number(String(node.id).replace(/^r/, ''))));
  }

  #showService(service) {
    byId('service').hidden = !service;
    if (!service) return;
    setText(byId('service-name'), service.name);
    const requests = Object.entries(service.requests);
    byId('no-requests').hidden = requests.length > 0;
    this.#fill('requests', requests.map(([name, { ok = 0, refused = 0, denied = 0, failed = 0, ...others }]) => [
      name,
      ...[ok, refused, denied, failed].map(number),
      Object.entries(others).map(([outcome, count]) => `${number(count)} ${outcome}`).join(', '),
    ]));
  }

  #fill(id, rows) {
    this.#keep(id, rows, ([first, ...rest]) => element('tr', {}, element('th', { scope: 'row' }, String(first ?? '')), ...rest.map((cell) => element('td', {}, String(cell ?? '')))));
  }

  /** Rebuilds a list only if its content has changed. */
  #keep(id, items, build) {
    const now = JSON.stringify(items);
    if (this.shown.get(id) === now) return;
    this.shown.set(id, now);
    byId(id).replaceChildren(...items.map(build));
  }
}

/** @param {number} at milliseconds since 1970 */
function timeOfDay(at) {
  const time = new Date(at);
  const two = (value) => String(value).padStart(2, '0');
  return `${two(time.getHours())}:${two(time.getMinutes())}:${two(time.getSeconds())}.${Math.floor(time.getMilliseconds() / 100)}`;
}

function conditionOf(node, id) {
  if (!node) return 'unknown';
  const validator = node.health.replicas.find((replica) => replica.id === id);
  return validator ? CONDITIONS[validator.state][0] : 'does not vote';
}

/** Explains why replicas that work have empty rows. */
function whyUnreported(node, history) {
  const names = node.health.replicas.filter(({ id, state }) => state === 'working' && id !== node.id && !history.byId.get(id)?.frames.newest).map(({ id }) => nameOf(id));
  if (names.length === 0) return '';
  const cause = node.members.length === 0 ? `${nameOf(node.id)} is not in a management cluster (setting hotstuff.ops.enabled)` : `they arrive only from members of the management cluster of ${nameOf(node.id)}`;
  return `There are no reports from ${list(names)}, because ${cause}. Consensus and the health verdict do not need them.`;
}

function reportOf(lane, at) {
  const frame = lane.frames.lastTo(at);
  if (!frame) return ['no reports', '', '', '', '', '', ''];
  const outage = lane.outageAt(at);
  const { view, leader } = lane.viewAt(at) ?? frame;
  return [
    outage ? outage.kind : leader === lane.id ? 'leads' : 'follows',
    number(view),
    nameOf(leader),
    number(frame.committed),
    number(frame.lockedView),
    number(frame.highQcView),
    number(frame.timeouts),
  ];
}

/** @param {object[]} blocks as the node lists them @returns {import('./blocks.js').Block[]} */
export function fromNode(blocks) {
  const replica = (value) => (typeof value === 'number' || value == null ? value : Number(String(value).replace(/^r/, '')));
  return blocks.map((block) => ({ ...block, id: block.id.slice(0, 8), parent: block.parent ? block.parent.slice(0, 8) : null, proposer: replica(block.proposer) }));
}

