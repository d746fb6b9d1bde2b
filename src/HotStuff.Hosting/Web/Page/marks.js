import { glyphs } from './glyphs.js';
import { kinds } from './kinds.js';

/** Thresholds in pixels per occurrence. From ROOMY upwards all marks are drawn, from CROWDED the notable ones, and below that only failures. */
const ROOMY = 7;
const CROWDED = 2.5;
const ROWS = 4;
/** How far the ring around a mark reaches beyond it, in pixels. */
const RING = 7;

/**
 * A mark on the canvas.
 * @typedef {object} Mark
 * @property {number} x
 * @property {number} y
 * @property {number} r
 * @property {import('./kinds.js').Occurrence} occurrence
 */

/**
 * Draws a replica's occurrences as marks.
 * @param {import('./lanes.js').Field} field
 * @param {object} lane
 * @param {number} index the lane's position from the top
 * @param {number} detail pixels per occurrence
 * @param {?import('./kinds.js').Occurrence} selected drawn at any level of detail
 * @returns {Mark[]} the marks that were drawn
 */
export function drawMarks(field, lane, index, detail, selected) {
  const least = detail >= ROOMY ? 0 : detail >= CROWDED ? 1 : 2;
  if (least === 2) drawDensity(field, lane, index);
  const r = Math.min(7, field.lane / (field.lane < 56 ? 7 : 11));
  const marks = place(field, lane, index, least, selected, r);
  const inks = new Map();
  const leaderOf = leaders(lane);
  const { g } = field;
  for (const { x, y, occurrence } of marks) {
    const leader = leaderOf(occurrence);
    if (!inks.has(leader)) inks.set(leader, field.palette.ink(leader));
    g.save();
    g.translate(x, y);
    g.lineJoin = 'round';
    g.lineCap = 'round';
    glyphs[occurrence.kind]?.(g, r, inks.get(leader));
    g.restore();
  }
  return marks;
}

/** Places the marks from the given rank upwards, so that each is whole and none covers another. */
function place(field, lane, index, least, selected, r) {
  const nudge = least === 0 ? 5 * r : r;
  const pitch = 2 * r + 1;
  const rows = Array.from({ length: ROWS }, () => []);
  for (const occurrence of lane.occurrences.between(field.from, field.to)) {
    const kind = kinds[occurrence.kind];
    if (!kind || (kind.rank < least && occurrence !== selected)) continue;
    const row = field.lane < 56 ? kind.row >> 1 : kind.row;
    const at = field.x(occurrence.at);
    // Place simultaneous marks side by side, unless that moves a mark too far from its time.
    const x = Math.max(at, (rows[row].at(-1)?.x ?? -Infinity) + pitch);
    if (x - at < nudge || occurrence === selected) rows[row].push({ x, y: field.y(index) + rowCentre(field.lane, row), r, occurrence });
  }
  for (const row of rows) {
    // Marks at the playhead would be nudged off the canvas, so they move back.
    let limit = field.width - r - RING;
    for (let i = row.length - 1; i >= 0 && row[i].x > limit; i--, limit -= pitch) row[i].x = limit;
  }
  return rows.flat();
}

/**
 * Draws a ring around the mark that is explained.
 * @param {CanvasRenderingContext2D} g
 * @param {import('./palette.js').Palette} palette
 * @param {Mark} mark
 */
export function drawRing(g, palette, mark) {
  g.beginPath();
  g.arc(mark.x, mark.y, mark.r + RING - 2, 0, 2 * Math.PI);
  g.strokeStyle = palette.accent;
  g.lineWidth = 2.5;
  g.stroke();
}

function rowCentre(lane, row) {
  return lane < 56 ? lane * (0.24 + 0.31 * row) : lane * (0.16 + 0.185 * row);
}

/** Returns a function that finds the leader of an occurrence's view, according to this replica. */
function leaders(lane) {
  const { entries } = lane;
  return (occurrence) => {
    if (occurrence.kind === 'proposed') return occurrence.replica;
    if (occurrence.kind === 'proposalHeard') return occurrence.other;
    return entries.lastTo(occurrence.at)?.leader ?? occurrence.replica;
  };
}

/** Used when views pass too quickly to draw individually: one bar per frame, whose height shows the rate of views. */
function drawDensity(field, lane, index) {
  const { g, palette, x, y, from, to } = field;
  const bottom = y(index) + field.lane - 2;
  const tallest = field.lane * 0.6;
  g.fillStyle = palette.done;
  g.globalAlpha = 0.5;
  for (const frame of lane.frames.between(from, to)) {
    if (frame.views === 0 || frame.span <= 0) continue;
    const start = x(Math.max(from, frame.at - frame.span));
    const width = Math.max(1, x(frame.at) - start - 0.5);
    const perSecond = (1000 * frame.views) / frame.span;
    const height = Math.min(tallest, tallest * (Math.log10(1 + perSecond) / 3));
    g.fillRect(start, bottom - height, width, height);
  }
  g.globalAlpha = 1;
}
