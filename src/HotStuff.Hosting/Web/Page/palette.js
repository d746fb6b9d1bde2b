const LEADERS = 8;

/** The page's CSS colours, for drawing on canvases. They are read again when the theme changes. */
export class Palette {
  constructor() {
    this.read();
  }

  read() {
    const style = getComputedStyle(document.documentElement);
    const colour = (name) => style.getPropertyValue(`--${name}`).trim();
    this.paper = colour('surface');
    this.text = colour('text');
    this.quiet = colour('quiet');
    this.line = colour('line');
    this.plain = colour('mark');
    this.good = colour('good');
    this.done = colour('done');
    this.trouble = colour('trouble');
    this.alarm = colour('alarm');
    this.outage = colour('outage');
    this.accent = colour('accent');
    this.isDark = colour('dark') === '1';
    this.leaders = Array.from({ length: LEADERS }, (_, i) => colour(`leader-${i}`));
  }

  /**
   * The colour that identifies a replica as leader.
   * @param {number} replica
   */
  leader(replica) {
    // Beyond the predefined colours, step the hue by the golden angle, which keeps consecutive hues far apart.
    return this.leaders[replica] ?? `hsl(${(replica * 137.5) % 360} 45% ${this.isDark ? 66 : 44}%)`;
  }

  /**
   * The colours for a mark in a view with the given leader.
   * @param {number} leader
   * @returns {import('./glyphs.js').Ink}
   */
  ink(leader) {
    return { leader: this.leader(leader), plain: this.plain, good: this.good, done: this.done, trouble: this.trouble, alarm: this.alarm, paper: this.paper };
  }
}
