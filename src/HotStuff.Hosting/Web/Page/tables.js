import { byId, element, setItems, setRows, setText } from './element.js';
import { duration, nameOf, number } from './words.js';

const MOST_EVENTS = 30;

/** The tables: the events as text, and the node's own status. */
export class Tables {
  /**
   * @param {import('./narration.js').Narration} narration
   * @param {import('./player.js').Player} player
   */
  constructor(narration, player) {
    Object.assign(this, { narration, player });
  }

  update() {
    const { head } = this.player;
    const { items } = this.narration.sentences;
    const last = this.narration.sentences.countTo(head);
    const told = items.slice(Math.max(0, last - MOST_EVENTS), last).reverse();
    setItems('events', told.map(({ at, text }) => [this.player.isLive ? timeOfDay(at) : `${at.toFixed(1)} ms`, text]), ([when, text]) =>
      element('li', {}, element('span', { class: 'when' }, when), ` ${text}`));
  }

  /** @param {object[]} evidence */
  showEvidence(evidence) {
    byId('no-evidence').hidden = evidence.length > 0;
    setRows('evidence', evidence.map(({ culprit, view, kind, text }) => [typeof culprit === 'number' ? nameOf(culprit) : culprit, view, kind, text]));
  }

  /** @param {?object} node null withdraws the facts about the present; counts of past events stay true */
  showNode(node) {
    byId('no-facts').hidden = node !== null;
    byId('management').hidden = !node?.members.length;
    setItems('members', node?.members ?? [], (member) => element('li', {}, member));
    if (!node) {
      setRows('facts', []);
      return;
    }
    this.#showService(node.service);
    const refusals = Object.entries(node.refusals ?? {}).filter(([, count]) => count > 0);
    byId('no-refusals').hidden = refusals.length > 0;
    setRows('refusals', refusals.sort((a, b) => b[1] - a[1]));
    setRows('facts', [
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
  }

  #showService(service) {
    byId('service').hidden = !service;
    if (!service) return;
    setText(byId('service-name'), service.name);
    const requests = Object.entries(service.requests);
    byId('no-requests').hidden = requests.length > 0;
    setRows('requests', requests.map(([name, { ok = 0, refused = 0, denied = 0, failed = 0, ...others }]) => [
      name,
      ...[ok, refused, denied, failed].map(number),
      Object.entries(others).map(([outcome, count]) => `${number(count)} ${outcome}`).join(', '),
    ]));
  }
}

/** @param {number} at milliseconds since 1970 */
function timeOfDay(at) {
  const time = new Date(at);
  const two = (value) => String(value).padStart(2, '0');
  return `${two(time.getHours())}:${two(time.getMinutes())}:${two(time.getSeconds())}.${Math.floor(time.getMilliseconds() / 100)}`;
}

/** @param {object[]} blocks as the node lists them @returns {import('./blocks.js').Block[]} */
export function fromNode(blocks) {
  const replica = (value) => (typeof value === 'number' || value == null ? value : Number(String(value).replace(/^r/, '')));
  return blocks.map((block) => ({ ...block, id: block.id.slice(0, 8), parent: block.parent ? block.parent.slice(0, 8) : null, proposer: replica(block.proposer) }));
}
