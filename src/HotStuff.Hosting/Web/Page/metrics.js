const NOTHING = { commands: 0, timeouts: 0 };

/** @typedef {{at: number, commands: ?number, views: ?number, longest: ?number, timeouts: ?number}} Bucket the counts of one interval, which starts at `at`; null if the page was not watching */

/** Counts events in time buckets of equal width, for the charts. */
export class Metrics {
  /**
   * @param {number} width the duration of a bucket, in milliseconds
   * @param {number} most how many buckets are kept
   * @param {boolean} fromStart whether the counters start at zero; those of a live cluster are already running when the page opens
   */
  constructor(width, most, fromStart) {
    this.width = width;
    this.most = most;
    this.fromStart = fromStart;
    this.buckets = new Map();
    this.last = new Map();
    this.view = { number: -1, since: 0 };
  }

  /** @param {import('./kinds.js').Occurrence} o */
  occurrence({ kind, view, at, idleAt }) {
    if (kind === 'timedOut' && view === this.view.number) this.view.failedFrom ??= Math.max(this.view.since, idleAt);
    if ((kind !== 'entered' && kind !== 'viewChanged' && kind !== 'started') || view <= this.view.number) return;
    // Idle time is not part of a view's duration. Frames tell its end only roughly, which is good enough only for a view that timed out.
    const from = this.view.failedFrom ?? (idleAt > this.view.since ? null : this.view.since);
    if (view === this.view.number + 1 && from !== null) this.#measure(at, at - from);
    this.view = { number: view, since: at };
  }

  /** A view that began before a gap has no known duration. @param {import('./history.js').Note} note */
  note({ kind }) {
    if (kind === 'gap') this.view = { number: -1, since: 0 };
  }

  /** @param {object} frame */
  frame(frame) {
    const before = this.last.get(frame.replica);
    this.last.set(frame.replica, frame);
    // After a gap in a live feed, it is unknown when the counters rose.
    const follows = before && (this.fromStart || frame.at - frame.span - before.at < this.width);
    const known = follows ? before : this.fromStart ? NOTHING : frame;
    // Counters reset when the process restarts.
    const since = (counter) => Math.max(0, frame[counter] - known[counter]);
    const bucket = this.#bucket(frame.at);
    bucket.commands.set(frame.replica, (bucket.commands.get(frame.replica) ?? 0) + since('commands'));
    bucket.views.set(frame.replica, (bucket.views.get(frame.replica) ?? 0) + (follows ? frame.views : 0));
    bucket.timeouts += since('timeouts');
    // If views passed too quickly to be reported individually, use their average duration.
    if (frame.omitted > 0 && frame.views > 0) this.#measure(frame.at, frame.span / frame.views);
  }

  /**
   * The buckets up to a given time, oldest first, without gaps.
   * @param {number} at
   * @param {number} count the number of buckets
   * @returns {Bucket[]}
   */
  upTo(at, count) {
    const last = Math.floor(at / this.width);
    return Array.from({ length: count }, (_, i) => {
      const number = last - count + 1 + i;
      const bucket = this.buckets.get(number);
      // All replicas execute the same commands, so the highest count represents the cluster.
      const most = (counts) => Math.max(0, ...counts.values());
      const none = this.fromStart && number >= 0 ? 0 : null;
      return bucket
        ? { at: number * this.width, commands: most(bucket.commands), views: most(bucket.views), longest: bucket.longest, timeouts: bucket.timeouts }
        : { at: number * this.width, commands: none, views: none, longest: none, timeouts: none };
    });
  }

  /**
   * Commands and views per second, averaged over the last complete buckets; null if these are unknown.
   * @param {number} at
   * @param {number} over the number of buckets
   */
  rates(at, over) {
    const whole = this.upTo(at - this.width, over).filter(({ commands }) => commands !== null);
    if (whole.length === 0) return { commands: null, views: null };
    const seconds = (whole.length * this.width) / 1000;
    return { commands: total(whole, 'commands') / seconds, views: total(whole, 'views') / seconds };
  }

  #measure(at, duration) {
    const bucket = this.#bucket(at);
    bucket.longest = Math.max(bucket.longest, duration);
  }

  #bucket(at) {
    const number = Math.floor(at / this.width);
    let bucket = this.buckets.get(number);
    if (!bucket) {
      bucket = { commands: new Map(), views: new Map(), longest: 0, timeouts: 0 };
      this.buckets.set(number, bucket);
      if (this.buckets.size > this.most) this.buckets.delete(this.buckets.keys().next().value);
    }
    return bucket;
  }
}

function total(buckets, what) {
  return buckets.reduce((sum, bucket) => sum + bucket[what], 0);
}
