// All times are in seconds.
import { setTimeout } from 'node:timers/promises';

export const now = () => performance.now() / 1000;
export const sleep = seconds => setTimeout(Math.max(0, seconds) * 1000);

// Returns whether the condition became true in time.
export async function within(seconds, condition) {
  const deadline = now() + seconds;
  while (!await condition()) {
    if (now() > deadline)
      return false;
    await sleep(0.2);
  }
  return true;
}
