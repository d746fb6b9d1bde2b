import { drawArrows } from './arrows.js';
import { drawBands, drawChanges, drawOutage, nameOutage } from './bands.js';
import { drawLens, Lens, scaleOf } from './lens.js';
import { drawMarks, drawRing } from './marks.js';
import { duration, idOf, members } from './words.js';

const STRIP = 40;
const AXIS = 22;
const TALLEST = 92;
const LEAST = 26;
/** The height of all lanes in a narrow window, where the cards above them already fill the first screen. */
const ROOM = 560;
const NARROW = 900;
const OUTAGES = { crashed: 'crashed', paused: 'paused', unreported: 'no reports', unknown: 'unknown' };

/**
 * The layout of time and replicas on the canvas.
 * @typedef {object} Field
 * @property {CanvasRenderingContext2D} g
 * @property {import('./palette.js').Palette} palette
 * @property {import('./history.js').History} history
 * @property {number} left the x at which the lanes start, to the right of their names
 * @property {number} right the x of the current time
 * @property {number} width of the canvas
 * @property {number} height of the canvas
 * @property {number} from the earliest visible time
 * @property {number} to the latest visible time, which is the playhead
 * @property {?import('./lens.js').Range} lens the magnified time, if any
 * @property {(at: number) => number} x converts a time to its x
 * @property {(lane: number) => number} y returns the top edge of a lane
 * @property {number} lane the height of a lane
 */

/** Draws one lane per replica along a time axis, with the newest events on the right. */
export class Lanes {
  /**
   * @param {HTMLCanvasElement} canvas
   * @param {import('./history.js').History} history
   * @param {import('./player.js').Player} player
   * @param {import('./narration.js').Narration} narration
   * @param {import('./palette.js').Palette} palette
   */
  constructor(canvas, history, player, narration, palette) {
    this.canvas = canvas;
    this.history = history;
    this.player = player;
    this.narration = narration;
    this.palette = palette;
    this.drawn = [];
    this.lens = new Lens();
    // A simulated run is played slowly instead.
    if (player.isLive) history.listen(this.lens);
    this.width = 0;
    /** Resizing clears the canvas, so each change of this count needs a redraw. */
    this.resizes = 0;
    new ResizeObserver(() => this.#resize()).observe(canvas);
    this.fit();
  }

  draw() {
    if (this.count !== this.history.lanes.length) this.fit();
    if (this.width === 0) return;
    const field = this.#field();
    const { g } = field;
    g.setTransform(this.ratio, 0, 0, this.ratio, 0, 0);
    g.clearRect(0, 0, this.width, field.height);
    g.save();
    g.beginPath();
    g.rect(field.left, 0, field.right - field.left + 1, field.height);
    g.clip();
    this.#drawGround(field);
    this.history.lanes.forEach((lane, index) => drawBands(field, lane, index));
    drawChanges(field, this.narration.changes);
    this.#eachOutage(field, drawOutage);
    const detail = this.#detail(field);
    drawArrows(field, this.history.messages, detail);
    this.#drawNotes(field);
    g.restore();
    this.#drawAxis(field);
    this.#drawNames(field);
    // Marks are not clipped, because those at the playhead reach beyond it.
    this.drawn = this.history.lanes.flatMap((lane, index) => drawMarks(field, lane, index, detail, this.player.selected));
    this.#eachOutage(field, nameOutage);
    this.selection = this.drawn.find((mark) => mark.occurrence === this.player.selected) ?? null;
  }

  /** Highlights a mark until the next redraw. @param {import('./marks.js').Mark} mark */
  ring(mark) {
    drawRing(this.canvas.getContext('2d'), this.palette, mark);
  }

  /**
   * The mark at a point of the canvas, if there is one.
   * @param {number} x
   * @param {number} y
   * @param {number} reach the greatest distance, in pixels
   */
  markAt(x, y, reach) {
    let best = null;
    let least = reach;
    for (const mark of this.drawn) {
      const distance = Math.hypot(mark.x - x, mark.y - y);
      if (distance < least) [best, least] = [mark, distance];
    }
    return best;
  }

  /** Gives the lanes the height that the rest of the timeline's card leaves on the first screen. */
  fit() {
    const { canvas } = this;
    const taken = canvas.closest('.card').getBoundingClientRect().bottom + window.scrollY - canvas.clientHeight;
    const room = window.innerWidth <= NARROW ? ROOM : window.innerHeight - Math.round(taken) - STRIP - AXIS;
    this.count = this.history.lanes.length;
    this.lane = Math.min(TALLEST, Math.max(LEAST, Math.floor(room / this.count)));
    const height = `${STRIP + this.lane * this.count + AXIS}px`;
    if (height === canvas.style.height) return;
    canvas.style.height = height;
    this.#resize();
  }

  #resize() {
    const { width, height } = this.canvas.getBoundingClientRect();
    this.ratio = Math.min(3, window.devicePixelRatio || 1);
    this.width = Math.floor(width);
    this.canvas.width = Math.round(width * this.ratio);
    this.canvas.height = Math.round(height * this.ratio);
    this.resizes++;
  }

  /** @returns {Field} */
  #field() {
    const { head, span } = this.player;
    const left = this.width < 560 ? 34 : 86;
    const right = this.width - (this.width < 560 ? 14 : 26);
    const from = head - span;
    const lens = this.lens.within(from, head);
    return {
      g: this.canvas.getContext('2d'),
      palette: this.palette,
      history: this.history,
      left,
      right,
      width: this.width,
      height: STRIP + this.lane * this.history.lanes.length + AXIS,
      from,
      to: head,
      lens,
      x: scaleOf({ from, to: head }, lens, left, right),
      y: (lane) => STRIP + lane * this.lane,
      lane: this.lane,
    };
  }

  /** Pixels per occurrence in the busiest lane. This determines the level of detail. */
  #detail(field) {
    const { from, to } = field.lens ?? field;
    const most = Math.max(1, ...this.history.lanes.map(({ occurrences }) => occurrences.countTo(to) - occurrences.countTo(from)));
    return (field.x(to) - field.x(from)) / most;
  }

  #eachOutage(field, draw) {
    this.history.lanes.forEach((lane, index) => {
      for (const outage of lane.outages) if (outage.to >= field.from && outage.from <= field.to) draw(field, lane, index, outage);
    });
  }

  #drawGround({ g, palette, left, right, y, lane, history }) {
    g.fillStyle = palette.paper;
    g.strokeStyle = palette.line;
    g.lineWidth = 1;
    for (let i = 0; i <= history.lanes.length; i++) {
      g.beginPath();
      g.moveTo(left, y(i) + 0.5);
      g.lineTo(right, y(i) + 0.5);
      g.stroke();
    }
    g.fillRect(left, y(0) + lane * history.lanes.length + 1, right - left, AXIS);
  }

  #drawNotes({ g, palette, history, from, to, x, y }) {
    let free = -Infinity;
    g.font = '600 11px system-ui, sans-serif';
    g.textAlign = 'left';
    g.textBaseline = 'middle';
    for (const note of history.notes.between(from, to)) {
      if (note.kind !== 'fault' && note.kind !== 'gst' && note.kind !== 'violation') continue;
      const at = x(note.at);
      g.strokeStyle = note.kind === 'violation' ? palette.alarm : palette.quiet;
      g.setLineDash([2, 3]);
      g.beginPath();
      g.moveTo(at, 0);
      g.lineTo(at, y(history.lanes.length));
      g.stroke();
      g.setLineDash([]);
      if (at < free) continue;
      g.fillStyle = g.strokeStyle;
      g.fillText(note.text.length > 60 ? `${note.text.slice(0, 58)}…` : note.text, at + 4, 8);
      free = at + 12 + g.measureText(note.text.slice(0, 60)).width;
    }
  }

  #drawAxis(field) {
    const { g, palette, left, right, from, to, lens, x, y, history } = field;
    const unmagnified = right - left - (lens ? x(lens.to) - x(lens.from) : 0);
    const step = niceStep((to - from) / Math.max(2, unmagnified / 110));
    const base = y(history.lanes.length);
    g.fillStyle = palette.quiet;
    g.strokeStyle = palette.line;
    g.font = '11px system-ui, sans-serif';
    g.textAlign = 'center';
    g.textBaseline = 'top';
    // The axis shows the time since the start of a finished run, or the time before the playhead in a live one.
    const origin = this.player.isLive ? to : 0;
    const first = this.player.isLive ? -Infinity : 0;
    for (let tick = Math.max(first, Math.ceil((from - origin) / step)); tick * step + origin <= to; tick++) {
      const at = x(tick * step + origin);
      if (at < left + 16 || at > right - 16) continue;
      g.beginPath();
      g.moveTo(at + 0.5, base);
      g.lineTo(at + 0.5, base + 4);
      g.stroke();
      g.fillText(tick < 0 ? `-${duration(-tick * step)}` : duration(tick * step), at, base + 7);
    }
    if (lens) drawLens(field);
    g.strokeStyle = palette.accent;
    g.lineWidth = 1.5;
    g.beginPath();
    g.moveTo(right + 0.5, y(0));
    g.lineTo(right + 0.5, base);
    g.stroke();
  }

  #drawNames({ g, palette, left, y, lane, to, history }) {
    const narrow = left < 50;
    g.textAlign = 'left';
    history.lanes.forEach((one, index) => {
      const top = y(index);
      const entry = one.viewAt(to);
      const outage = one.outageAt(to);
      const leads = !outage && entry?.leader === one.id;
      // Missing reports do not show that a replica has failed.
      g.fillStyle = !outage ? palette.leader(one.id) : one.frameAt(to) ? palette.alarm : palette.quiet;
      g.beginPath();
      g.roundRect(0, top + 3, narrow ? 28 : 78, lane - 6, 6);
      g.globalAlpha = leads || outage ? 1 : 0.16;
      g.fill();
      g.globalAlpha = 1;
      g.fillStyle = leads || outage ? palette.paper : palette.text;
      g.textBaseline = 'middle';
      g.font = '700 14px system-ui, sans-serif';
      const roomy = lane >= 44 && !narrow;
      g.fillText(idOf(one.id), narrow ? 6 : 10, roomy ? top + lane / 2 - 9 : top + lane / 2);
      if (!roomy) return;
      g.font = '11px system-ui, sans-serif';
      const state = outage ? OUTAGES[outage.kind] : entry ? `${leads ? 'leads' : 'view'} ${entry.view}` : 'no reports';
      g.fillText(state, 10, top + lane / 2 + 9, 64);
      if (lane >= 72) g.fillText(members.get(one.id) ?? '', 10, top + lane / 2 - 26, 64);
    });
  }
}

/** Rounds a value up to 1, 2, 5, 10, 20, and so on. */
function niceStep(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map((factor) => factor * power).find((step) => step >= value) ?? 10 * power;
}
