import { byId, setText } from './element.js';
import { list, many, nameOf } from './words.js';

/** The node reports every second. After this many milliseconds without a report, its last verdict is no longer shown. */
const STALE = 5_000;

const HEADLINES = { healthy: 'Healthy', degraded: 'Degraded', noQuorum: 'Halted', stalled: 'Halted' };

/** What a replica's state is called in the table, and in a sentence about one replica and about several. */
export const CONDITIONS = {
  working: ['working'],
  disconnected: ['not connected', 'is not connected', 'are not connected'],
  silent: ['connected, but silent', 'is connected, but sends nothing', 'are connected, but send nothing'],
  equivocated: ['contradicted itself', 'has signed conflicting messages', 'have signed conflicting messages'],
  notReady: ['not ready'],
};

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
    const { verdict, tolerates } = node.health;
    this.#render(verdict, HEADLINES[verdict], explain(node, this.cluster), `${tolerates} of ${this.cluster.f}`);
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

function explain({ id, health }, { quorum }) {
  const working = health.replicas.filter(({ state }) => state === 'working').length;
  const faults = Object.entries(CONDITIONS).flatMap(([state, [, one, several]]) => {
    const names = health.replicas.filter((replica) => replica.state === state).map((replica) => nameOf(replica.id));
    return one && names.length > 0 ? [`${list(names)} ${names.length === 1 ? one : several}.`] : [];
  });
  const slow = health.replicas.filter((replica) => replica.slow && replica.state === 'working').map((replica) => nameOf(replica.id));
  if (slow.length > 0) faults.push(`${list(slow)} ${slow.length === 1 ? 'is slow as a leader' : 'are slow as leaders'}.`);
  if (health.problem) faults.push(`${nameOf(id)} is not ready: ${health.problem}.`);
  const margin = health.tolerates > 0 ? `The cluster tolerates ${many(health.tolerates, 'more fault')}.` : 'One more fault halts the cluster.';
  const summary = {
    healthy: `${working === 1 ? 'The only replica is' : `All ${working} replicas are`} working. ${margin}`,
    degraded: margin,
    noQuorum: `A commit needs ${many(quorum, 'working replica')}, and ${nameOf(id)} sees ${working}.`,
    stalled: health.problem ? `${nameOf(id)} executes no commands.` : 'Commands have been waiting for a long time, and none was committed.',
  };
  return [summary[health.verdict], ...faults].join(' ');
}
