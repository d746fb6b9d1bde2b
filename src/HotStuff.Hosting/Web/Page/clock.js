/** Clocks that differ by less than this many milliseconds share one offset, so that messages between replicas keep their order. */
const SAME = 60;
const STEADY = 5;

/** Maps frame times to the page's timeline. Frames arrive soon after they are created, so the minimum observed delay estimates the offset between a replica's clock and the page's. */
export class Clock {
  constructor() {
    /** @type {Map<number, number>} */
    this.least = new Map();
    this.common = null;
  }

  /**
   * Returns the offset to add to the times in a replica's frame.
   * @param {number} replica
   * @param {number} at when the frame was created, by the replica's clock
   * @param {number} arrived when the frame arrived, by the page's clock
   */
  shift(replica, at, arrived) {
    const least = Math.min(arrived - at, this.least.get(replica) ?? Infinity);
    this.least.set(replica, least);
    const all = [...this.least.values()];
    const earliest = Math.min(...all);
    if (Math.max(...all) - earliest > SAME) return least;
    if (this.common === null || Math.abs(this.common - earliest) > STEADY) this.common = earliest;
    return this.common;
  }
}
