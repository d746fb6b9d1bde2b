// What the replicas execute and send.
import { log } from './log.mjs';
import { forAll, sites } from './member.mjs';
import { now, sleep } from './time.mjs';

// The bytes of commands that f+1 replicas have executed, which is what a response needs.
export async function committedBytes() {
  const bytes = await forAll(async member => Number((await member.executed())?.bytes ?? 0));
  log('executed-bytes', bytes.join(' '));
  return bytes.sort((a, b) => b - a)[1];
}

// Watches the chain for some time.
export async function watch(seconds) {
  const first = await committedBytes();
  const start = now();
  let [last, lastCommit, maxPause] = [first, start, 0];
  while (now() < start + seconds) {
    await sleep(0.25);
    const bytes = await committedBytes();
    maxPause = Math.max(maxPause, now() - lastCommit);
    if (bytes > last)
      [last, lastCommit] = [bytes, now()];
  }
  return { maxPause, bytesPerSecond: (last - first) / (now() - start) };
}

// The returned function gives the bytes that all replicas, and all clients, have sent for each byte committed since this call.
export async function countTraffic() {
  const read = async () => ({ sent: sites.map(site => site.sentBytes()), committed: await committedBytes() });
  const before = await read();
  return async () => {
    const after = await read();
    const ratio = kind => after.sent.reduce((sum, sent, i) => sum + sent[kind] - before.sent[i][kind], 0) / (after.committed - before.committed);
    return { replicas: ratio('replica'), clients: ratio('client') };
  };
}
