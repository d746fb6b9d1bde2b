import { byId, element, setItems, setText } from './element.js';
import { list, nameOf } from './words.js';

/** The node has no finding for a pause that another replica only claims. The step is that of the paused replica's own finding. */
const CLAIMS_PAUSE = {
  text: 'reports that an operator paused it, which the verdict counts only once it is silent',
  nextStep: "use pbm to send that node 'hotstuff resume'",
};

/** What the page says instead of a verdict, and the next step, for each kind of interruption. */
const INTERRUPTIONS = {
  connecting: (node) => [`this page is connecting to ${node}`],
  hidden: () => ['this page does not watch while it is hidden'],
  lost: (node) => [
    `this page gets no status from ${node}, so it cannot tell whether commands commit`,
    `open another replica's page or run 'hotstuff status', and check the process of ${node} and your connection to it`,
  ],
  unauthorized: (node) => [`this page has no valid token for ${node}`, "open this address with /?token= and the node's current token"],
  rejected: (node, detail) => [`the request of this page to ${node} was rejected: ${detail}`, "wait, or run 'hotstuff status'"],
};

/** A validator's state, if the serving node knows that it is faulty. @param {?object} node that node's status @param {number} replica */
export function faultOf(node, replica) {
  const state = node?.health.replicas.find(({ id }) => id === replica)?.state;
  return state === 'working' || node?.health.verdict === 'unknown' ? undefined : state;
}

/** The verdict at the top of the live page. It comes from the serving node alone, never from the unsigned frames of other replicas. */
export class Health {
  constructor() {
    /** Null until the node has described its cluster. @type {?import('./history.js').History} */
    this.history = null;
  }

  /** @param {object} node the node's status */
  show(node) {
    const { verdict, headline, text, nextStep, tolerates } = node.health;
    const { rulesVersion, latestRulesVersion } = node;
    this.#render(verdict, headline, text, nextStep, this.#findings(node));
    this.#name(headline);
    setText(byId('witness'), `as ${nameOf(node.id)} sees it`);
    setText(byId('tolerates'), `${tolerates} of ${this.history.cluster.f}`);
    setText(byId('epoch'), node.epoch);
    setText(byId('rules'), latestRulesVersion > rulesVersion ? `${rulesVersion} (${latestRulesVersion} installed)` : rulesVersion);
  }

  /** Replaces the verdict with the reason why the page has none. @param {import('./feed.js').Interruption} why */
  withdraw({ kind, detail }) {
    const [text, nextStep] = INTERRUPTIONS[kind](this.history ? nameOf(this.history.cluster.self) : 'its node', detail);
    this.#render('unknown', 'Unknown', text, nextStep, []);
    // A page that is not watching by its own choice raises no alarm in the tab bar.
    this.#name(kind === 'hidden' || kind === 'connecting' ? null : 'No contact');
    setText(byId('witness'), '');
    for (const id of ['tolerates', 'epoch', 'rules']) setText(byId(id), '–');
  }

  #render(verdict, headline, text, nextStep, findings) {
    byId('health').dataset.verdict = verdict;
    setText(byId('verdict'), headline);
    setText(byId('explanation'), `${text[0].toUpperCase()}${text.slice(1)}.`);
    byId('advice').hidden = !nextStep;
    setText(byId('next-step'), nextStep ? `${nextStep}.` : '');
    setItems('findings', findings, ([line, names]) => element('li', {}, element('b', {}, `${list(names)}:`), ` ${line}`));
  }

  #name(headline) {
    const cluster = this.history?.cluster;
    const title = [headline, cluster && nameOf(cluster.self), cluster?.chain, 'HotStuff'].filter(Boolean).join(' · ');
    if (document.title !== title) document.title = title;
  }

  /** Each finding with the replicas that have it, those of the serving replica first. */
  #findings({ id: self, health }) {
    const names = new Map();
    // An observer is not among the validators.
    const own = health.replicas.find(({ id }) => id === self) ?? { id: self, findings: health.findings };
    for (const { id, findings } of [own, ...health.replicas.filter(({ id }) => id !== self)]) {
      const claimsPause = id !== self && this.history.byId.get(id)?.outage?.kind === 'paused';
      for (const { text, nextStep } of claimsPause ? [...findings, CLAIMS_PAUSE] : findings) {
        const line = nextStep ? `${text}; ${nextStep}.` : `${text}.`;
        names.set(line, [...(names.get(line) ?? []), nameOf(id)]);
      }
    }
    return [...names];
  }
}
