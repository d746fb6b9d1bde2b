import { Blocks } from './blocks.js';
import { Caption } from './caption.js';
import { Chain } from './chain.js';
import { Chart } from './charts.js';
import { Controls } from './controls.js';
import { byId } from './element.js';
import { Figures } from './figures.js';
import { Lanes } from './lanes.js';
import { Legend } from './legend.js';
import { Palette } from './palette.js';
import { Replicas } from './replicas.js';
import { Tables } from './tables.js';
import { prepareTheme } from './theme.js';
import { Tooltip } from './tooltip.js';
import { duration } from './words.js';

const BLOCKS = 24;
/** Refresh intervals in milliseconds: the caption, the tables and charts, and the lanes with reduced motion. */
const TELL = 80;
const SLOW = 250;
const STILL = 500;
/** If frames take longer than SLUGGISH, the lanes are drawn at most every HALF, for the duration of RECOVER. In milliseconds. */
const SLUGGISH = 26;
const HALF = 30;
const RECOVER = 10_000;
const POINTS = 120;

/** The user interface for a history: drawing, playback and narration. Used for both live clusters and simulated runs. */
export class App {
  /**
   * @param {import('./history.js').History} history
   * @param {import('./player.js').Player} player
   * @param {import('./narration.js').Narration} narration
   * @param {import('./metrics.js').Metrics} metrics
   */
  constructor(history, player, narration, metrics) {
    Object.assign(this, { history, player, narration, metrics });
    this.palette = new Palette();
    this.blocks = new Blocks();
    history.listen(this.blocks);
    this.lanes = new Lanes(/** @type {HTMLCanvasElement} */ (byId('lanes')), history, player, narration, this.palette);
    this.tooltip = new Tooltip(byId('tooltip'), this.lanes, player);
    this.controls = new Controls(player, narration);
    this.caption = new Caption(byId('caption'), byId('voice'), narration, metrics, player);
    this.figures = new Figures(history, metrics, player);
    this.tables = new Tables(narration, player);
    this.replicas = new Replicas(history, player);
    this.chain = new Chain(byId('chain'), byId('chain-rows'), this.palette);
    this.legend = new Legend(byId('legend'), byId('marks'), byId('states'), this.palette);
    this.charts = {
      rate: new Chart(canvas('rate-chart'), this.palette, { colour: 'done' }),
      views: new Chart(canvas('view-chart'), this.palette, { colour: 'accent', bars: true, format: (value) => duration(value) }),
      timeouts: new Chart(canvas('timeout-chart'), this.palette, { colour: 'trouble', bars: true }),
    };
    this.calm = matchMedia('(prefers-reduced-motion: reduce)');
    /** The blocks as a live node reports them. For a finished run or a past time, blocks are reconstructed from occurrences. @type {?import('./blocks.js').Block[]} */
    this.nodeBlocks = null;
    /** The serving node's status; null in a simulated run, and while the page has no current one. */
    this.node = null;
    this.connection = player.isLive ? 'connecting' : 'replay';
    this.before = undefined;
    this.slow = -Infinity;
    this.told = -Infinity;
    this.still = -Infinity;
    this.sluggish = -Infinity;
    this.interval = 16;
    this.drawn = '';
    player.listen(() => (this.drawn = ''));
    prepareTheme(byId('theme'), () => this.#recolour());
  }

  /**
   * @param {?object} node the serving node's status, or null to withdraw the last one
   * @param {string} connection `live`, or the kind of interruption
   */
  showStatus(node, connection) {
    Object.assign(this, { node, connection });
    this.tables.showNode(node);
    this.figures.update(node, connection);
    this.replicas.update(node);
  }

  /** Starts the render loop. */
  run() {
    requestAnimationFrame((now) => this.#frame(now));
  }

  #frame(now) {
    // The browser renders no frames while the page is hidden. Limit the step, so that playback skips that pause.
    const elapsed = Math.min(100, now - (this.before ?? now));
    this.before = now;
    const { player } = this;
    player.advance(elapsed, !this.calm.matches);
    const { pointer } = this.tooltip;
    const what = [player.head, player.span, this.history.changes, this.lanes.resizes, pointer?.x, pointer?.y].join();
    const rests = player.plays && now - this.still < this.#pace(now, elapsed);
    if (what !== this.drawn && !rests) {
      this.drawn = what;
      this.still = now;
      this.lanes.draw();
      this.tooltip.update();
    }
    if (now - this.told >= TELL) {
      this.told = now;
      this.caption.update(now);
    }
    if (now - this.slow >= SLOW) {
      this.slow = now;
      this.#refresh();
    }
    requestAnimationFrame((next) => this.#frame(next));
  }

  /** The minimum time between redraws during playback, in milliseconds. */
  #pace(now, elapsed) {
    if (this.calm.matches) return STILL;
    this.interval += (elapsed - this.interval) * 0.1;
    if (this.interval > SLUGGISH) this.sluggish = now;
    return now - this.sluggish < RECOVER ? HALF : 0;
  }

  #refresh() {
    this.figures.update(this.node, this.connection);
    this.controls.update();
    this.replicas.update(this.node);
    this.tables.update();
    this.lanes.fit();
    const lockedViews = this.history.lanes.map((lane) => lane.frames.lastTo(this.player.head)?.lockedView);
    this.chain.show(this.player.follows && this.nodeBlocks ? this.nodeBlocks : this.blocks.at(this.player.head, BLOCKS, lockedViews));
    const buckets = this.metrics.upTo(this.player.head, POINTS);
    const { width } = this.metrics;
    const span = POINTS * width;
    this.charts.rate.show(buckets.map(({ commands }) => (commands === null ? null : (1000 * commands) / width)), span);
    this.charts.views.show(buckets.map(({ longest }) => longest), span);
    this.charts.timeouts.show(buckets.map(({ timeouts }) => timeouts), span);
  }

  #recolour() {
    this.palette.read();
    this.legend.draw();
    this.drawn = '';
    this.slow = -Infinity;
  }
}

/** @param {string} id @returns {HTMLCanvasElement} */
const canvas = (id) => /** @type {HTMLCanvasElement} */ (byId(id));
