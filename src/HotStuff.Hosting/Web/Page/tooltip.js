import { kinds } from './kinds.js';
import { element } from './element.js';
import { moment } from './words.js';

/** How far from a mark a pointer may be, in pixels. */
const REACH = 11;
const FINGER_REACH = 22;

/** Explains the mark under the pointer, or else the selected mark. It lies over the caption, where it hides no marks or arrows. */
export class Tooltip {
  /**
   * @param {HTMLElement} box
   * @param {import('./lanes.js').Lanes} lanes
   * @param {import('./player.js').Player} player
   */
  constructor(box, lanes, player) {
    Object.assign(this, { box, lanes, player });
    this.pointer = null;
    this.shown = null;
    const { canvas } = lanes;
    canvas.addEventListener('pointermove', ({ offsetX, offsetY }) => (this.pointer = { x: offsetX, y: offsetY }));
    canvas.addEventListener('pointerleave', () => (this.pointer = null));
    // A finger cannot hover, and live marks move away, so a tap selects the mark that was there when it began.
    let pressed = null;
    canvas.addEventListener('pointerdown', ({ offsetX, offsetY, pointerType }) => {
      pressed = lanes.markAt(offsetX, offsetY, pointerType === 'touch' ? FINGER_REACH : REACH);
    });
    canvas.addEventListener('click', () => player.select(pressed?.occurrence ?? null));
  }

  /** Shows or hides the tooltip. Called after each redraw. */
  update() {
    const mark = (this.pointer && this.lanes.markAt(this.pointer.x, this.pointer.y, REACH)) ?? this.lanes.selection;
    this.box.hidden = !mark;
    if (!mark) return;
    this.lanes.ring(mark);
    // Stay in the window if the caption has scrolled out of it.
    this.box.style.top = `${Math.max(0, -this.box.parentElement.getBoundingClientRect().top)}px`;
    if (this.shown === mark.occurrence) return;
    this.shown = mark.occurrence;
    const { title, tell, lesson } = kinds[mark.occurrence.kind];
    const when = this.player.isLive ? '' : `${moment(mark.occurrence.at)} · `;
    this.box.replaceChildren(
      element('p', {}, element('b', {}, `${when}${title}:`), ` ${tell(mark.occurrence)}`),
      element('p', { class: 'quiet' }, lesson),
    );
  }
}
