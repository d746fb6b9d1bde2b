import { stateKeys } from './chain.js';
import { element } from './element.js';
import { glyphs } from './glyphs.js';
import { kinds } from './kinds.js';

const SIZE = 26;

/** Explains the marks in protocol order: from the start of a view to a commit, and then what happens when a leader fails. */
export class Legend {
  /**
   * @param {HTMLElement} titles the short legend under the timeline
   * @param {HTMLElement} marks the list that explains each mark
   * @param {HTMLElement} states
   * @param {import('./palette.js').Palette} palette
   */
  constructor(titles, marks, states, palette) {
    this.palette = palette;
    this.canvases = [];
    for (const [name, { title, lesson }] of Object.entries(kinds)) {
      titles.append(element('li', { title: lesson }, this.#canvas(name), title));
      marks.append(element('li', {}, this.#canvas(name), element('span', {}, element('b', {}, title), element('span', { class: 'quiet' }, ` ${lesson}`))));
    }
    states.append(...stateKeys());
    this.draw();
  }

  #canvas(name) {
    const canvas = element('canvas', { width: SIZE * 2, height: SIZE * 2, 'aria-hidden': true });
    this.canvases.push({ name, canvas });
    return canvas;
  }

  draw() {
    for (const { name, canvas } of this.canvases) {
      const g = canvas.getContext('2d');
      g.setTransform(2, 0, 0, 2, 0, 0);
      g.clearRect(0, 0, SIZE, SIZE);
      g.translate(SIZE / 2, SIZE / 2);
      g.lineJoin = 'round';
      g.lineCap = 'round';
      glyphs[name](g, 8, this.palette.ink(0));
    }
  }
}
