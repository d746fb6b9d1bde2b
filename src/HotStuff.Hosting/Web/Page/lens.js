import { Timeline } from './timeline.js';
import { duration } from './words.js';

/** A burst ends after a pause of GAP, and is magnified if it is shorter than LONGEST. In milliseconds. */
const GAP = 300;
const LONGEST = 1_500;
/** The part of the timeline's width that a magnified burst gets, and the margin on both sides as a part of the burst's duration. */
const SHARE = 0.7;
const MARGIN = 0.05;

/** @typedef {{from: number, to: number}} Range */

/** Finds the newest short burst of activity. On a quiet cluster, all marks of a command would otherwise share a few pixels. */
export class Lens {
  constructor() {
    /** @type {Timeline<{at: number, to: number}>} */
    this.bursts = new Timeline(1_000);
  }

  /** @param {import('./kinds.js').Occurrence} o */
  occurrence({ at }) {
    const last = this.bursts.newest;
    if (last && at - last.to < GAP) last.to = Math.max(last.to, at);
    else this.bursts.add({ at, to: at });
  }

  /**
   * The part of the visible range to magnify; null if there is none, or if the range is zoomed in far enough already.
   * @param {number} from
   * @param {number} to
   * @returns {?Range}
   */
  within(from, to) {
    const burst = this.bursts.lastTo(to);
    if (!burst) return null;
    const length = burst.to - burst.at;
    const range = { from: burst.at - MARGIN * length, to: Math.min(to, burst.to + MARGIN * length) };
    return length > 0 && length < Math.min(LONGEST, (SHARE / 2) * (to - from)) && range.from > from && range.to > range.from ? range : null;
  }
}

/**
 * Returns the function that converts a time to its x. The times outside of the lens share the remaining width.
 * @param {Range} visible
 * @param {?Range} lens
 * @param {number} left
 * @param {number} right
 * @returns {(at: number) => number}
 */
export function scaleOf(visible, lens, left, right) {
  const width = right - left;
  if (!lens) return (at) => left + ((at - visible.from) * width) / (visible.to - visible.from);
  const length = lens.to - lens.from;
  const outside = ((1 - SHARE) * width) / (visible.to - visible.from - length);
  return (at) => {
    const inside = Math.min(length, Math.max(0, at - lens.from));
    return left + (at - visible.from - inside) * outside + (inside / length) * SHARE * width;
  };
}

/**
 * Marks the magnified part of the time axis.
 * @param {import('./lanes.js').Field} field
 */
export function drawLens({ g, palette, lens, x, y, history }) {
  const [start, end, base] = [x(lens.from), x(lens.to), y(history.lanes.length)];
  g.strokeStyle = palette.accent;
  g.fillStyle = palette.accent;
  g.lineWidth = 1.5;
  g.beginPath();
  g.moveTo(start, y(0));
  g.lineTo(start, base + 4);
  g.lineTo(end, base + 4);
  g.lineTo(end, y(0));
  g.stroke();
  g.font = '600 11px system-ui, sans-serif';
  g.fillText(`magnified: ${duration(lens.to - lens.from)}`, (start + end) / 2, base + 8);
}
