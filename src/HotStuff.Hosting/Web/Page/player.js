import { TROUBLE } from './narration.js';

/** Playback speeds, as multiples of real time. */
export const SPEEDS = [0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10];

/** The visible range covers this many milliseconds of playback, so slower playback zooms in. */
const SIGHT = 10_000;
const LEAST_SPAN = 20;
const MOST_SPAN = 120_000;
/** The speed that is selected when the user starts stepping through a live cluster. It zooms in far enough to separate the marks. */
const STEPPING = 0.05;
const ZOOMS = [0.1, 0.2, 0.5, 1, 2, 5];

/** The page's position on the timeline. It either follows a live cluster or plays back the recorded history. */
export class Player {
  /**
   * @param {import('./history.js').History} history
   * @param {import('./narration.js').Narration} narration
   * @param {?() => number} now the end of a live time line; null for a finished run
   */
  constructor(history, narration, now = null) {
    this.history = history;
    this.narration = narration;
    this.now = now;
    this.follows = now !== null;
    this.plays = this.follows;
    this.head = now ? now() : history.begin;
    this.speed = now ? 1 : 0.05;
    this.zoom = 1;
    this.span = this.targetSpan;
    /** @type {?(import('./kinds.js').Occurrence|import('./narration.js').Sentence)} */
    this.selected = null;
    this.steps = null;
    this.listeners = [];
  }

  get isLive() {
    return this.now !== null;
  }

  get begin() {
    return this.history.begin === Infinity ? this.head : this.history.begin;
  }

  get end() {
    return this.now ? this.now() : this.history.end;
  }

  /** The visible time range that the zoom animation approaches, in milliseconds. */
  get targetSpan() {
    return Math.min(MOST_SPAN, Math.max(LEAST_SPAN, SIGHT * this.speed * this.zoom));
  }

  /** @param {() => void} listener called when the playback state changes */
  listen(listener) {
    this.listeners.push(listener);
  }

  /**
   * Advances the playhead.
   * @param {number} elapsed real milliseconds
   * @param {boolean} smooth whether to animate changes of the visible range
   */
  advance(elapsed, smooth) {
    const target = this.targetSpan;
    this.span = smooth && Math.abs(this.span - target) > target * 0.01 ? this.span + (target - this.span) * Math.min(1, elapsed / 120) : target;
    if (this.follows) {
      this.head = this.end;
    } else if (this.plays) {
      this.head += elapsed * this.speed;
      if (this.head >= this.end) this.#arrive();
    }
  }

  /** Plays or pauses. A finished run restarts if it is at its end. */
  toggle() {
    if (this.plays) {
      this.pause();
      return;
    }
    if (!this.isLive && this.head >= this.end) this.head = this.begin;
    this.selected = null;
    this.plays = true;
    this.#changed();
  }

  pause() {
    this.plays = false;
    this.follows = false;
    this.#changed();
  }

  /** Follows a live cluster. */
  follow() {
    if (!this.isLive) return;
    this.follows = true;
    this.plays = true;
    this.speed = 1;
    this.selected = null;
    this.steps = null;
    this.#changed();
  }

  /** @param {number} at */
  seek(at) {
    this.follows = false;
    this.selected = null;
    this.head = Math.min(this.end, Math.max(this.begin, at));
    this.#changed();
  }

  /** Pauses where it is, to explain an occurrence; null only ends a selection. @param {?import('./kinds.js').Occurrence} occurrence */
  select(occurrence) {
    this.selected = occurrence;
    if (occurrence) this.pause();
    else this.#changed();
  }

  /**
   * Pauses at the next or previous occurrence, or at a sentence about a failure or a recovery.
   * @param {1|-1} direction
   */
  step(direction) {
    if (this.isLive && this.speed === 1) this.speed = STEPPING;
    this.plays = false;
    this.follows = false;
    if (this.steps?.changes !== this.history.changes) this.steps = { changes: this.history.changes, list: this.#stops() };
    const { list } = this.steps;
    const current = this.selected ? list.indexOf(this.selected) : -1;
    const next = current >= 0 ? current + direction : this.#nearest(list, direction);
    const found = list[next];
    if (found) {
      this.selected = found;
      this.head = found.at;
    }
    this.#changed();
  }

  /** @param {number} speed */
  setSpeed(speed) {
    this.speed = speed;
    if (this.follows && speed !== 1) this.follows = false;
    this.#changed();
  }

  /** @param {1|-1} direction */
  changeSpeed(direction) {
    this.setSpeed(neighbour(SPEEDS, this.speed, direction));
  }

  /** @param {1|-1} direction 1 zooms out */
  changeZoom(direction) {
    this.zoom = neighbour(ZOOMS, this.zoom, direction);
    this.#changed();
  }

  /**
   * Plays from a given time at a given speed.
   * @param {number} at
   * @param {number} speed
   */
  playFrom(at, speed) {
    this.seek(at);
    this.speed = speed;
    this.plays = true;
    this.#changed();
  }

  #arrive() {
    this.head = this.end;
    if (this.isLive && this.speed >= 1) this.follow();
    else if (!this.isLive) this.pause();
  }

  /** The sort is stable, so a sentence follows the occurrences that it sums up. */
  #stops() {
    const sentences = this.narration.sentences.items.filter(({ weight }) => weight >= TROUBLE);
    return [...this.history.lanes.flatMap((lane) => lane.occurrences.items), ...sentences].sort((one, other) => one.at - other.at);
  }

  #nearest(list, direction) {
    return direction > 0 ? list.findIndex(({ at }) => at >= this.head) : list.findLastIndex(({ at }) => at <= this.head);
  }

  #changed() {
    for (const listener of this.listeners) listener();
  }
}

function neighbour(values, value, direction) {
  return values[Math.min(values.length - 1, Math.max(0, values.indexOf(value) + direction))];
}
