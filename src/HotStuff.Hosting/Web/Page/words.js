/** The member that runs each replica, on a chain with several owners. @type {Map<number, ?string>} */
export const members = new Map();

/** "r3", where there is no space for more. @param {number} replica */
export const idOf = (replica) => `r${replica}`;

/** "r3 (gamma)", or "r3" if the replica has no named member. @param {number} replica */
export const nameOf = (replica) => (members.get(replica) ? `${idOf(replica)} (${members.get(replica)})` : idOf(replica));

/**
 * "r0, r2 and r3".
 * @param {string[]} names
 */
export function list(names) {
  return names.length < 2 ? (names[0] ?? 'nobody') : `${names.slice(0, -1).join(', ')} and ${names[names.length - 1]}`;
}

/**
 * "1 command", "12 commands".
 * @param {number} count
 * @param {string} what
 */
export function many(count, what) {
  return `${number(count)} ${what}${count === 1 ? '' : 's'}`;
}

/** @param {number} value a whole number, with commas between the thousands */
export function number(value) {
  return Math.round(value).toLocaleString('en-US');
}

/**
 * Formats a duration: "0.8 ms", "540 ms", "2.4 s", "3 min 20 s".
 * @param {number} ms
 */
export function duration(ms) {
  if (ms < 10) return `${round(ms, 1)} ms`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 60_000) return `${round(ms / 1000, ms < 10_000 ? 2 : 1)} s`;
  const minutes = Math.floor(ms / 60_000);
  return minutes < 60 ? `${minutes} min ${Math.floor((ms % 60_000) / 1000)} s` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

/**
 * Formats a time within a simulated run: "512.4 ms".
 * @param {number} ms
 */
export function moment(ms) {
  return `${ms.toFixed(ms < 100 ? 2 : 1)} ms`;
}

/** @param {?string} block a hash; its first six digits are enough to identify a block on the page */
export const short = (block) => (block ? block.slice(0, 6) : 'unknown');

function round(value, digits) {
  return Number(value.toFixed(digits));
}

const PHASES = { prepare: 'prepare ', preCommit: 'pre-commit ', commit: 'commit ' };

/**
 * The phase as a prefix for "vote" or "certificate"; empty if the protocol has only one phase.
 * @param {?string} phase
 */
export const inPhase = (phase) => PHASES[phase] ?? '';
