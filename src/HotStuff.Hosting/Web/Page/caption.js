import { ROUTINE, TROUBLE } from './narration.js';
import { kinds } from './kinds.js';
import { setText } from './element.js';
import { compact } from './charts.js';
import { duration } from './words.js';

/** How long an important sentence stays, and the minimum interval between screen reader announcements, in real milliseconds. */
const HOLD = 5_000;
const SPEAK = 2_000;
const READABLE = 1_500;
const FAST = 3;

/** Describes current events in one sentence, on screen and for screen readers (at most one announcement in two seconds). */
export class Caption {
  /**
   * @param {HTMLElement} text the visible caption
   * @param {HTMLElement} voice an ARIA live region with politeness "polite"
   * @param {import('./narration.js').Narration} narration
   * @param {import('./metrics.js').Metrics} metrics
   * @param {import('./player.js').Player} player
   */
  constructor(text, voice, narration, metrics, player) {
    Object.assign(this, { text, voice, narration, metrics, player });
    this.since = -Infinity;
    this.spoken = -Infinity;
    this.weight = ROUTINE;
  }

  /** @param {number} now real milliseconds */
  update(now) {
    const { player } = this;
    const { text, weight } = player.selected ? { text: kinds[player.selected.kind].tell(player.selected), weight: TROUBLE } : this.#sentence();
    if (text !== this.text.textContent && (weight > this.weight || player.selected || !player.plays || now - this.since > READABLE)) {
      setText(this.text, text);
      this.text.classList.toggle('trouble', weight >= TROUBLE && !player.selected);
      this.since = now;
      this.weight = weight;
    }
    if (now - this.spoken >= SPEAK && this.voice.textContent !== this.text.textContent) {
      setText(this.voice, this.text.textContent);
      this.spoken = now;
    }
  }

  #sentence() {
    const { player, narration } = this;
    const sentence = narration.at(player.head, HOLD * player.speed);
    if (sentence && sentence.weight >= TROUBLE && player.head - sentence.at <= HOLD * player.speed) return sentence;
    const { views, commands } = this.metrics.rates(player.head, Math.max(1, Math.min(20, Math.round(2_000 / this.metrics.width))));
    // Summarize normal views if they pass too quickly to read about each.
    if (player.isLive && player.speed === 1) {
      if (views > FAST) return { weight: ROUTINE, text: `${compact(views)} views per second, ${duration(1000 / views)} each, every one with its own leader; ${compact(commands)} commands commit per second.` };
      if (!sentence || player.head - sentence.at > HOLD) return this.#uneventful();
    }
    return sentence ?? (player.isLive ? this.#uneventful() : { weight: ROUTINE, text: 'The replicas have not started yet. Press play.' });
  }

  #uneventful() {
    const { history, head } = this.player;
    const own = history.byId.get(history.cluster.self)?.frames.lastTo(head);
    return { weight: ROUTINE, text: own?.pending > 0 ? WAITING : RESTING };
  }
}

const RESTING = 'No command is waiting, so no leader proposes and no timer runs.';
const WAITING = 'Commands are waiting, but no view has ended lately.';
