import { Timeline } from './timeline.js';

const OCCURRENCES = 80_000;
const FRAMES = 3_000;
const MESSAGES = 30_000;
const RARE = 400;
/** How many of a lane's latest occurrences are searched for an earlier copy of a vote. */
const RECENT = 50;

/** The longest time that a punctual frame covers, in milliseconds. A longer one comes from a process that was held up. */
export const FRAME = 200;

/** @typedef {{id: number, name: string}} Member */
/** @typedef {{chain: string, protocol: string, signatures: string, leaders: string, n: number, f: number, quorum: number, self: ?number, epoch?: number, replicas: Member[]}} Cluster */
/** @typedef {{at: number, view: number, leader: ?number, kind: string, views?: number}} Entry the replica is in this view from `at` onwards; kind `many` stands for several views of which only the count is known */
/** @typedef {{at: number, from: number, to: number, heard: ?number, kind: string, view: number, text: ?string}} Message a message sent at `at`; `heard` is null if it was lost */
/** @typedef {{at: number, replica: ?number, kind: string, text: string}} Note */
/**
 * A period in which a replica did not work, or in which the page does not know what it did.
 * @typedef {object} Outage
 * @property {number} from
 * @property {number} to Infinity while it lasts
 * @property {'crashed'|'paused'|'unreported'|'unknown'} kind `unreported`: only this replica's reports were missing; `unknown`: the page
 *   was not watching
 * @property {string} label
 */

/** The recent history of one replica. */
class Lane {
  constructor(id, name, share) {
    this.id = id;
    this.name = name;
    /** @type {Timeline<import('./kinds.js').Occurrence>} */
    this.occurrences = new Timeline(share);
    /** @type {Timeline<Entry>} */
    this.entries = new Timeline(share >> 1);
    this.frames = new Timeline(FRAMES);
    /** @type {Outage[]} */
    this.outages = [];
    /** When the replica last reported that it waits for nothing. */
    this.idleAt = -Infinity;
  }

  /**
   * The replica's view at a given time, and that view's leader; undefined before the replica's first report.
   * @param {number} at
   * @returns {{view: number, leader: number}|undefined}
   */
  viewAt(at) {
    const { items } = this.entries;
    for (let i = this.entries.countTo(at) - 1; i >= 0; i--) if (items[i].kind !== 'many') return items[i];
    return undefined;
  }

  /** The ongoing outage. @returns {Outage|undefined} */
  get outage() {
    const last = this.outages[this.outages.length - 1];
    return last && last.to === Infinity ? last : undefined;
  }

  /** @param {number} at */
  outageAt(at) {
    return this.outages.findLast((outage) => outage.from <= at && at < outage.to);
  }

  /** The frame that describes a given time; undefined if no report covers that time. @param {number} at */
  frameAt(at) {
    const kind = this.outageAt(at)?.kind;
    return kind === 'unreported' || kind === 'unknown' ? undefined : this.frames.lastTo(at);
  }

  /** @param {number} at @param {Outage['kind']} kind @param {string} label */
  falls(at, kind, label) {
    if (this.outage) return;
    this.outages.push({ from: at, to: Infinity, kind, label });
    if (this.outages.length > RARE) this.outages.shift();
  }

  /** @param {number} at */
  rises(at) {
    const { outage } = this;
    if (outage) outage.to = Math.max(at, outage.from);
  }
}

/**
 * The history of all replicas: the data model of the whole page. Frames of different replicas arrive in any order. Listeners receive occurrences and notes in chronological order, once
 * {@link settle} declares that no earlier ones will arrive.
 */
export class History {
  /** @param {Cluster} cluster */
  constructor(cluster) {
    this.cluster = cluster;
    const share = Math.max(1000, Math.floor(OCCURRENCES / cluster.replicas.length));
    /** @type {Map<number, Lane>} */
    this.byId = new Map(cluster.replicas.map(({ id, name }) => [id, new Lane(id, name, share)]));
    /** The lanes that are drawn. On a live page, another replica gets one with its first report. */
    this.lanes = [...this.byId.values()].filter(({ id }) => cluster.self == null || id === cluster.self);
    /** @type {Timeline<Message>} */
    this.messages = new Timeline(MESSAGES);
    /** @type {Timeline<Note>} */
    this.notes = new Timeline(RARE);
    this.unsettled = new Timeline(OCCURRENCES);
    /** @type {Array<{occurrence?: Function, note?: Function, frame?: Function}>} */
    this.listeners = [];
    this.begin = Infinity;
    this.end = -Infinity;
    this.changes = 0;
  }

  /** @param {{occurrence?: (o: import('./kinds.js').Occurrence) => void, note?: (n: Note) => void, frame?: (f: object) => void}} listener */
  listen(listener) {
    this.listeners.push(listener);
  }

  /**
   * Adds a frame, which reports what one replica did during a short interval.
   * @param {object} frame a FeedFrame
   * @param {number} shift the offset from the replica's clock to the page's, in milliseconds
   */
  addFrame(frame, shift = 0) {
    const lane = this.byId.get(frame.replica);
    if (!lane) return;
    if (!this.lanes.includes(lane)) this.lanes = [...this.byId.values()].filter((one) => one === lane || this.lanes.includes(one));
    const at = frame.at + shift;
    const before = lane.frames.newest;
    const views = before && lane.frameAt(at) ? Math.max(0, frame.view - before.view) : 0;
    this.#resume(lane, frame, at - Math.min(frame.span, FRAME));
    // If many views passed, the frame contains only the newest.
    if (frame.omitted > 0) lane.entries.add({ at: at - frame.span, view: frame.view, leader: null, kind: 'many', views });
    for (const one of frame.occurrences) this.#addOccurrence(lane, { ...one, at: one.at + shift, replica: frame.replica, idleAt: lane.idleAt });
    if (frame.idle) lane.idleAt = at;
    // If the occurrence that entered the latest view was omitted, take the view from the frame itself.
    if (lane.entries.newest?.view !== frame.view) lane.entries.add({ at, view: frame.view, leader: frame.leader, kind: 'entered' });
    const kept = { ...frame, at, views, occurrences: frame.occurrences.length };
    lane.frames.add(kept);
    for (const listener of this.listeners) listener.frame?.(kept);
    this.#reach(at - frame.span, at);
  }

  /** @param {Note} note */
  addNote(note) {
    this.notes.add(note);
    this.unsettled.add(note);
    const lane = this.byId.get(note.replica);
    if (lane && note.kind === 'crash') lane.falls(note.at, 'crashed', `${lane.name} is down`);
    if (lane && note.kind === 'start') lane.rises(note.at);
    this.#reach(note.at, note.at);
  }

  /** @param {Message} message */
  addMessage(message) {
    this.messages.add(message);
  }

  /**
   * Passes all occurrences and notes up to a given time to the listeners. No earlier ones are expected afterwards.
   * @param {number} until
   */
  settle(until) {
    const settled = this.unsettled.items.splice(0, this.unsettled.countTo(until));
    for (const one of settled) {
      for (const listener of this.listeners) {
        if ('view' in one) listener.occurrence?.(one);
        else listener.note?.(one);
      }
    }
  }

  /** A replica's row in the timeline. Ids have gaps once a replica has left. @param {number} id */
  rowOf(id) {
    return this.lanes.indexOf(this.byId.get(id));
  }

  /** Ends the outage that a frame disproves, and starts a pause that it reports. A simulated crash ends only with a note. */
  #resume(lane, frame, at) {
    const kind = lane.outage?.kind;
    if (kind === 'unreported') this.addNote({ at, replica: null, kind: 'return', text: `The reports of ${lane.name} arrive again.` });
    if (kind !== 'crashed' && !(kind === 'paused' && frame.paused)) lane.rises(at);
    if (frame.paused) lane.falls(at, 'paused', `${lane.name} is paused`);
  }

  #addOccurrence(lane, occurrence) {
    const isSameVote = (one) => ['kind', 'view', 'phase', 'block'].every((field) => one[field] === occurrence[field]);
    if (occurrence.kind === 'voted') occurrence.isCopy = lane.occurrences.items.slice(-RECENT).some(isSameVote);
    lane.occurrences.add(occurrence);
    this.unsettled.add(occurrence);
    const { kind } = occurrence;
    if (kind === 'entered' || kind === 'viewChanged' || kind === 'started') {
      lane.entries.add({ at: occurrence.at, view: occurrence.view, leader: occurrence.other ?? occurrence.view % this.cluster.n, kind });
    }
  }

  #reach(from, to) {
    this.begin = Math.min(this.begin, from);
    this.end = Math.max(this.end, to);
    this.changes++;
  }
}
