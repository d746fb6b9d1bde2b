import { Timeline } from './timeline.js';
import { duration, inPhase, list, many, nameOf, short } from './words.js';

const SENTENCES = 2_000;
const VIEWS = 500;

/** The importance of a sentence: a normal view, a notable event, a failure or recovery, and the summary of a view change. */
export const ROUTINE = 0;
export const NOTABLE = 1;
export const TROUBLE = 2;
export const CHANGE = 3;

/** @typedef {{at: number, weight: number, text: string}} Sentence */
/** @typedef {{at: number, from: number, to: number, view: number, next: ?number}} Change a failed view, from its start to the start of the
 * next view; `to` is Infinity until a replica enters that view, and `next` is null if the page did not see the end */

/** The notes that report no failure or recovery of a replica. */
const NOTE_WEIGHTS = { client: ROUTINE, gap: NOTABLE, contact: NOTABLE };

const WHY_COMMITTED = {
  chained: 'three blocks of consecutive views are certified',
  hotstuff2: 'two blocks of consecutive views are certified',
  basic: 'it has a commit certificate',
  fast: 'a quorum voted for it',
};

/** Describes occurrences in plain English. They must arrive in chronological order. */
export class Narration {
  /** @param {import('./history.js').History} history */
  constructor(history) {
    this.history = history;
    /** @type {Timeline<Sentence>} */
    this.sentences = new Timeline(SENTENCES);
    /** @type {Timeline<Change>} */
    this.changes = new Timeline(200);
    this.views = new Map();
    this.height = -1;
    this.recovering = null;
    this.accused = new Set();
  }

  /**
   * The sentence to show at a given time: the latest one, unless a more important one is still recent.
   * @param {number} at
   * @param {number} hold how long an important sentence stays, in milliseconds of the timeline
   * @returns {?Sentence}
   */
  at(at, hold) {
    let best = null;
    for (let i = this.sentences.countTo(at) - 1; i >= 0; i--) {
      const sentence = this.sentences.items[i];
      if (best && at - sentence.at > hold) break;
      if (!best || sentence.weight > best.weight) best = sentence;
    }
    return best;
  }

  /** @param {import('./history.js').Note} note */
  note(note) {
    const lane = this.history.byId.get(note.replica);
    const says = lane && !note.text.startsWith(lane.name) ? `${lane.name} ${note.text}` : note.text;
    this.#say(note.at, NOTE_WEIGHTS[note.kind] ?? TROUBLE, says.endsWith('.') ? says : `${says}.`);
    if (note.kind === 'gap') this.#forget(note.at);
  }

  /** A view that was open before a gap may have had a proposal or a certificate during it. */
  #forget(at) {
    this.views.clear();
    this.recovering = null;
    for (const change of this.changes.items) if (change.to === Infinity) Object.assign(change, { to: at, next: null });
  }

  /** @param {import('./kinds.js').Occurrence} o */
  occurrence(o) {
    const view = this.#view(o.view);
    const who = nameOf(o.replica);
    switch (o.kind) {
      case 'entered':
      case 'started':
        this.#enter(view, o);
        break;
      case 'viewChanged':
        this.#changeView(view, o);
        break;
      case 'proposed':
        view.proposed = true;
        view.leader ??= o.replica;
        this.#say(o.at, ROUTINE, `${who} leads view ${o.view} and proposes block ${short(o.block)} ${o.count > 0 ? `with ${many(o.count, 'command')}` : 'without commands, so that the blocks below it can commit'}.`);
        break;
      case 'proposalHeard':
        // The leader may send no reports, and must not be blamed for proposing nothing.
        view.proposed = true;
        break;
      case 'voted':
        // In the fast protocol, all replicas collect the votes. The view's own leader gets only early phases and copies.
        if (this.history.cluster.protocol !== 'fast' && !o.isCopy && o.other !== view.leader) view.collector ??= o.other;
        break;
      case 'certified':
        this.#certify(view, o);
        break;
      case 'timedOut':
        this.#timeOut(view, o);
        break;
      case 'complained':
        if (!view.complained.includes(o.replica)) view.complained.push(o.replica);
        break;
      case 'gaveUp':
        view.certifier ??= o.replica;
        break;
      case 'committed':
        this.#commit(o);
        break;
      case 'accused':
        if (this.accused.has(o.other)) break;
        this.accused.add(o.other);
        this.#say(o.at, TROUBLE, `${who} holds proof that ${nameOf(o.other)} contradicted itself in view ${o.view}: an honest replica never signs both messages.`);
        break;
      default:
    }
  }

  #enter(view, o) {
    view.leader ??= o.other;
    view.since ??= o.at;
  }

  #timeOut(view, o) {
    if (view.timedOut !== undefined) return;
    view.timedOut = o.at;
    // The view's timer did not run while the replica was idle.
    if (o.idleAt > (view.since ?? -Infinity)) view.since = o.idleAt;
    this.changes.add({ at: o.at, from: view.since ?? o.at, to: Infinity, view: view.number, next: view.number + 1 });
    const waited = `${nameOf(o.replica)} has waited ${waitedFor(view, o.at) ?? 'too long'} in view ${view.number}`;
    this.#say(o.at, TROUBLE, `${waited}: ${this.#suspicion(view)}. It stops voting, and complains.`);
  }

  /** Names the likely cause of a timeout: the view's leader did not propose, or the next leader did not collect the votes. */
  #suspicion(view) {
    if (view.collector != null) return `its votes went to ${nameOf(view.collector)}, and no certificate came back`;
    if (view.proposed) return 'its block has no certificate';
    // The page may have missed the proposal of a view whose start it did not see.
    if (view.since === undefined) return 'no certificate has arrived';
    return `no proposal has arrived from ${view.leader == null ? 'its leader' : nameOf(view.leader)}`;
  }

  #certify(view, o) {
    if (view.timedOut === undefined || this.#view(o.view + 1).changed) {
      this.#say(o.at, ROUTINE, `${nameOf(o.replica)} has ${this.#quorum()} ${inPhase(o.phase)}votes for block ${short(o.block)} of view ${o.view}, and combines them into a ${inPhase(o.phase) || 'quorum '}certificate.`);
      return;
    }
    // Each complaint carries its sender's last vote (docs/internals/protocol.md, modification 3).
    const open = this.#openChange(view);
    if (open) open.to = Math.min(open.to, o.at);
    const instead = view.collector == null || view.collector === o.replica ? '' : ` that ${nameOf(view.collector)} did not`;
    this.#say(o.at, TROUBLE, `${nameOf(o.replica)} finds ${this.#quorum()} votes of view ${o.view} in the complaints, and forms the certificate${instead}: view ${o.view + 1} begins${instead ? `, led by ${nameOf(view.collector)}` : ''}.`);
  }

  #changeView(view, o) {
    this.#enter(view, o);
    if (view.changed) return;
    view.changed = true;
    const failed = this.#view(o.view - 1);
    const open = this.#openChange(failed);
    if (open) open.to = Math.min(open.to, o.at);
    else this.changes.add({ at: o.at, from: failed.since ?? o.at, to: o.at, view: failed.number, next: o.view });
    this.recovering ??= { since: failed.since ?? o.at, view: failed.number };
    this.#say(o.at, CHANGE, this.#tellChange(failed, view, o));
  }

  #tellChange(failed, view, o) {
    const leader = failed.leader == null ? null : nameOf(failed.leader);
    const failure = leader ? `${leader} led view ${failed.number} and ${this.#failure(failed, o.at)}.` : `View ${failed.number} produced no certificate.`;
    // Without a timeout, it is unknown how much of the view was idle.
    const waited = failed.timedOut === undefined ? null : waitedFor(failed, failed.timedOut);
    const complainers = failed.complained.length > 0 ? list(failed.complained.toSorted((a, b) => a - b).map(nameOf)) : 'a quorum';
    const next = nameOf(view.leader ?? o.other);
    const certifier = failed.certifier == null ? null : nameOf(failed.certifier);
    const collected = `collected ${this.#quorum()} complaints into a timeout certificate`;
    const ended = certifier ? `${certifier} ${collected}` : 'a timeout certificate ended the view';
    const end = certifier === next ? `${ended} and leads view ${view.number}` : `${ended}, and ${next} leads view ${view.number}`;
    return `${failure} ${waited ? `After ${waited}` : 'Then'} ${complainers} complained; ${end}.`;
  }

  #failure(failed, at) {
    const outage = this.history.byId.get(failed.leader)?.outageAt(at);
    if (outage?.kind === 'crashed') return failed.proposed ? 'crashed before its block was certified' : 'was down';
    if (outage?.kind === 'paused') return 'was paused';
    if (!failed.proposed) return 'no proposal arrived';
    return `its block got no certificate${failed.collector == null ? '' : `: its votes went to ${nameOf(failed.collector)}`}`;
  }

  #commit(o) {
    if (o.height == null || o.height <= this.height) return;
    this.height = o.height;
    const block = `block ${short(o.block)} of view ${o.view}`;
    const { recovering } = this;
    if (recovering && o.view > recovering.view) {
      this.recovering = null;
      this.#say(o.at, TROUBLE, `Commands commit again, ${duration(o.at - recovering.since)} after view ${recovering.view} began: ${nameOf(o.replica)} commits ${block}.`);
    } else if (o.count > 0) {
      this.#say(o.at, NOTABLE, `${nameOf(o.replica)} commits ${block}, ${many(o.count, 'command')}, because ${WHY_COMMITTED[this.history.cluster.protocol] ?? 'a quorum supports it'}.`);
    }
  }

  #openChange(view) {
    return this.changes.items.findLast((change) => change.view === view.number && change.next !== null);
  }

  #quorum() {
    return this.history.cluster.quorum;
  }

  #view(number) {
    let view = this.views.get(number);
    if (!view) {
      view = { number, leader: undefined, since: undefined, proposed: false, complained: [], certifier: undefined, collector: undefined, timedOut: undefined, changed: false };
      this.views.set(number, view);
      if (this.views.size > VIEWS) this.views.delete(this.views.keys().next().value);
    }
    return view;
  }

  #say(at, weight, text) {
    this.sentences.add({ at, weight, text });
  }
}

/** The duration of a view so far, as text; null if its start is unknown. */
function waitedFor({ since }, at) {
  return since === undefined ? null : duration(at - since);
}
