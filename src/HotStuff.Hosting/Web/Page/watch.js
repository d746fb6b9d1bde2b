import { FRAME } from './history.js';

/** After this many milliseconds without a report of the serving node, the page no longer knows the present. */
export const STALE = 3_000;
/** How long another replica's reports may be missing. A replica can take a second to learn that somebody watches. */
const PATIENCE = 2_000;

/**
 * Passes live frames to a history, and records there what the page did not see. All frames come through the serving replica, so only its
 * own frames prove that the page is watching. Another replica's reports count as missing only while those arrive.
 */
export class Watch {
  /** @param {import('./history.js').History} history */
  constructor(history) {
    this.history = history;
    this.own = history.byId.get(history.cluster.self);
    /** The time of the serving replica's first frame after the last gap; Infinity during a gap. */
    this.since = Infinity;
    this.arrived = -Infinity;
    /** For how long the page has watched since each other lane's last frame. @type {Map<object, number>} */
    this.unheard = new Map();
  }

  /**
   * @param {object} frame a FeedFrame
   * @param {number} estimate the offset from the replica's clock to the page's
   * @param {number} now
   */
  hear(frame, estimate, now) {
    const lane = this.history.byId.get(frame.replica);
    if (!lane) return;
    // The estimate shrinks when a frame arrives sooner than all before it, which must not reorder a replica's views.
    const latest = Math.max(lane.entries.newest?.at ?? -Infinity, lane.occurrences.newest?.at ?? -Infinity);
    const shift = Math.max(estimate, latest - (frame.occurrences[0] ?? frame).at);
    const at = frame.at + shift;
    if (lane === this.own) {
      this.#advance(at);
      this.arrived = now;
    } else if (at >= this.since) {
      this.unheard.set(lane, 0);
    } else {
      // A node that resumes after a freeze first delivers old frames, which do not show that their sender still reports.
      return;
    }
    this.history.addFrame(frame, shift);
  }

  /** Starts a gap if the serving replica's frames are overdue. @param {number} now */
  check(now) {
    if (now - this.arrived > STALE) this.interrupt();
  }

  /**
   * Starts a gap. Each lane is unknown from its last frame until its next one.
   * @param {boolean} isHidden whether the page has disconnected itself
   */
  interrupt(isHidden = false) {
    if (this.since === Infinity) return;
    this.since = Infinity;
    this.unheard.clear();
    const { at } = this.own.frames.newest;
    const cause = isHidden ? 'this page was hidden' : `this page lost contact with ${this.own.name}`;
    for (const lane of this.history.lanes) {
      const from = lane.outage ? at : lane.frames.newest.at;
      if (lane.outage?.kind === 'unknown') continue;
      lane.rises(from);
      lane.falls(from, 'unknown', lane === this.own ? cause : 'unknown');
      lane.idleAt = -Infinity;
    }
    this.history.addNote({ at, replica: null, kind: 'gap', text: `What happened from here on is unknown, because ${cause}.` });
  }

  #advance(at) {
    const before = this.own.frames.newest;
    // The page's timers may have been suspended too, so that check() did not see the gap.
    if (before && at - before.at > STALE) this.interrupt();
    if (this.since === Infinity) {
      this.since = at;
      if (before) this.history.addNote({ at, replica: null, kind: 'contact', text: `This page hears ${this.own.name} again.` });
      return;
    }
    for (const [lane, unheard] of this.unheard) {
      // While the serving replica was late itself, it may not have relayed anything.
      const total = unheard + Math.min(at - before.at, FRAME);
      if (total < PATIENCE) this.unheard.set(lane, total);
      else this.#miss(lane);
    }
  }

  #miss(lane) {
    const { at } = lane.frames.newest;
    this.unheard.delete(lane);
    lane.rises(at);
    lane.falls(at, 'unreported', `no reports from ${lane.name}`);
    this.history.addNote({ at, replica: null, kind: 'silence', text: `The reports of ${lane.name} no longer arrive.` });
  }
}
