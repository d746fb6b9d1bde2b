import { CHANGE, ROUTINE, TROUBLE } from './narration.js';
import { kinds } from './kinds.js';
import { setText } from './element.js';
import { compact } from './charts.js';
import { duration } from './words.js';

/** How long an important sentence stays, and the minimum interval between screen reader announcements, in real milliseconds. */
const HOLD = 5_000;
const SPEAK = 2_000;
const READABLE = 1_500;
const FAST = 3;
/** The weight of a gap in the page's knowledge, which replaces any other sentence at once. */
const GAP = CHANGE + 1;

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
    // After a key or a button, the last sentence may be wrong at once.
    player.listen(() => (this.since = -Infinity));
  }

  /** @param {number} now real milliseconds */
  update(now) {
    const { player } = this;
    const { text, weight } = player.selected ? describe(player.selected) : this.#sentence();
    if (text !== this.text.textContent && (weight > this.weight || !player.plays || now - this.since > READABLE)) {
      setText(this.text, text);
      this.text.classList.toggle('trouble', weight >= TROUBLE && weight !== GAP);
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
    const own = player.history.byId.get(player.history.cluster.self);
    const outage = own?.outageAt(player.head);
    if (outage?.kind === 'unknown') return { weight: GAP, text: `What the replicas do at this time is unknown, because ${outage.label}.` };
    const sentence = narration.at(player.head, HOLD * player.speed);
    if (sentence && sentence.weight >= TROUBLE && player.head - sentence.at <= HOLD * player.speed) return sentence;
    const { views, commands } = this.metrics.rates(player.head, Math.max(1, Math.min(20, Math.round(2_000 / this.metrics.width))));
    // Summarize normal views if they pass too quickly to read about each.
    if (player.isLive && player.speed === 1) {
      if (views > FAST) return { weight: ROUTINE, text: `${compact(views)} views per second, ${duration(1000 / views)} each, every one with its own leader; ${compact(commands)} commands commit per second.` };
      if (!sentence || player.head - sentence.at > HOLD) return uneventful(own, player.head);
    }
    if (sentence) return sentence;
    if (player.isLive) return uneventful(own, player.head);
    return { weight: ROUTINE, text: player.plays ? 'The run begins.' : 'The run begins. Press Play, or step from mark to mark.' };
  }
}

/** A selected occurrence or sentence, as a sentence. */
function describe(selected) {
  return 'text' in selected ? selected : { weight: ROUTINE, text: kinds[selected.kind].tell(selected) };
}

/** Speaks only for the serving replica, because commands may be waiting at others. */
function uneventful(own, at) {
  const frame = own.frameAt(at);
  const text = !frame ? `There is no report from ${own.name} yet.`
    : frame.paused ? `${own.name} is paused, and takes no part in the protocol.`
      : frame.pending > 0 ? `Commands are waiting at ${own.name}, but no view has ended lately.`
        : `No command is waiting at ${own.name}. Without commands, no leader proposes and no timer runs.`;
  return { weight: ROUTINE, text };
}
