import { byId, setText } from './element.js';
import { list, nameOf } from './words.js';

/** The node reports every second. After this many milliseconds without a report, its last verdict is no longer shown. */
const STALE = 5_000;

/** The verdict at the top of the live page. It comes from the serving node alone, never from the unsigned frames of other replicas. */
export class Health {
  /** @param {import('./history.js').Cluster} cluster */
  constructor(cluster) {
    this.cluster = cluster;
    this.reportedAt = performance.now();
  }

  /** @param {object} node the node's status */
  show(node) {
    this.reportedAt = performance.now();
    const { verdict, headline, tolerates } = node.health;
    this.#render(verdict, headline, explain(node), `${tolerates} of ${this.cluster.f}`);
    setText(byId('epoch'), node.epoch);
    setText(byId('rules'), node.latestRulesVersion > node.rulesVersion ? `${node.rulesVersion} (${node.latestRulesVersion} installed)` : node.rulesVersion);
  }

  /**
   * Withdraws a verdict that may be out of date.
   * @param {boolean} isConnected whether the feed is open
   * @returns {boolean} whether the last report is still current
   */
  check(isConnected) {
    if (isConnected && performance.now() - this.reportedAt < STALE) return true;
    this.#render('unknown', 'Unknown', `There is no current report from ${nameOf(this.cluster.self)}, which serves this page. If this lasts, open the page of another replica.`, '–');
    return false;
  }

  #render(verdict, headline, explanation, tolerates) {
    byId('health').dataset.verdict = verdict;
    setText(byId('verdict'), headline);
    setText(byId('explanation'), explanation);
    setText(byId('tolerates'), tolerates);
    const title = `${headline} · ${this.cluster.chain} · HotStuff`;
    if (document.title !== title) document.title = title;
  }
}

/** The verdict, and then each finding with the replicas that have it. All words come from the node. */
function explain({ id, name, health }) {
  const isValidator = health.replicas.some((replica) => replica.id === id);
  const names = new Map();
  for (const replica of isValidator ? health.replicas : [{ name, findings: health.findings }, ...health.replicas]) {
    for (const line of replica.findings.map(withStep)) names.set(line, [...names.get(line) ?? [], replica.name]);
  }
  const summary = withStep(health);
  return [summary[0].toUpperCase() + summary.slice(1), ...[...names].map(([line, all]) => `${list(all)}: ${line}`)].join(' ');
}

function withStep({ text, nextStep }) {
  return nextStep ? `${text}; ${nextStep}.` : `${text}.`;
}
