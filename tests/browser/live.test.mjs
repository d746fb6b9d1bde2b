import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { assertKnowsNothing, gone, outages, says, skip, visit } from './browser.mjs';
import { FakeNode } from './fakenode.mjs';
import { shoot } from './surroundings.mjs';

/** Opens the page of a busy cluster, and runs the body once all replicas report. */
async function watch(body, options = {}) {
  const node = new FakeNode({ viewMs: 50 });
  await node.start();
  try {
    await visit(`http://127.0.0.1:${node.port}/`, options, async (page) => {
      await says(page, '#caption', /views per second/);
      await body(page, node);
    });
  } finally {
    await node.stop();
  }
}

/** Waits until the page has heard only the serving replica for longer than it waits for another replica's report. */
async function hearOnlyServer(page) {
  const live = await page.evaluateHandle(async () => (await import('/main.js')).live);
  const frames = await live.evaluate(({ history }) => history.byId.get(0).frames.items.length);
  await page.waitForFunction(([{ history }, count]) => history.byId.get(0).frames.items.length > count, [live, frames + 30]);
}

/** The other replicas report some time after the serving one, as those of a real cluster do. Nobody may be blamed meanwhile. */
async function assertRecovers(page, node) {
  await hearOnlyServer(page);
  node.isMember = true;
  await says(page, '#replicas', /^(r\dworking(leads|follows)[^w]+){4}$/);
  for (const kinds of Object.values(await outages(page))) assert.deepEqual([...new Set(kinds)], ['unknown']);
  await says(page, '#caption', /views per second/);
}

test('a view change is told, and the replica whose reports are missing is named', { skip }, () => watch(async (page, node) => {
  node.kill(3);
  await says(page, '#caption', /complained; r\d collected 3 complaints into a timeout certificate/);
  await says(page, '#replicas', /r3not connectedno reports$/);
  await says(page, '#leads', /^leader, disconnected$/);
  await shoot(page, 'live-fake');
  node.revive(3);
  await says(page, '#events', /The reports of r3 arrive again/);
  assert.deepEqual(await outages(page), { 0: [], 1: [], 2: [], 3: ['unreported'] });
}));

test('a restart of the serving node is a gap in every lane', { skip }, () => watch(async (page, node) => {
  await node.stop();
  await assertKnowsNothing(page, 'r0');
  node.isMember = false;
  await node.start();
  await assertRecovers(page, node);
}, { forgives: gone }));

test('a node that sends nothing on an open connection is a gap in every lane', { skip }, () => watch(async (page, node) => {
  node.isFrozen = true;
  await assertKnowsNothing(page, 'r0');
  Object.assign(node, { isFrozen: false, isMember: false });
  await assertRecovers(page, node);
}));

test('a hidden page disconnects, raises no alarm in its title, and blames nobody afterwards', { skip }, () => watch(async (page, node) => {
  // A headless browser never hides a tab.
  const hide = (hidden) => page.evaluate((value) => {
    Object.defineProperty(document, 'hidden', { value, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'));
  }, hidden);
  const closed = once([...node.clients][0], 'close');
  await hide(true);
  await closed;
  await says(page, 'head title', /^r0 · settlement · HotStuff$/);
  await says(page, '#events', /unknown, because this page was hidden/);
  node.isMember = false;
  await hide(false);
  await assertRecovers(page, node);
  await says(page, 'head title', /^Healthy · r0 · settlement · HotStuff$/);
}));

test('a page that the node rejects says why, and gets in later', { skip }, () => watch(async (page, node) => {
  node.isFull = true;
  await page.reload();
  await says(page, '#explanation', /rejected: too many watchers \(limit 16\)/);
  node.isFull = false;
  await says(page, '#verdict', /^Healthy$/);
}, { forgives: gone }));

test('the arrow keys scroll a focused table or the chain, and leave the playback alone', { skip }, () => watch(async (page) => {
  await page.setViewportSize({ width: 360, height: 640 });
  await page.focus('[aria-label="Table of replicas"]');
  await page.keyboard.press('ArrowRight');
  await page.waitForFunction(() => document.activeElement.scrollLeft > 0);
  await page.focus('#chain');
  for (const key of ['ArrowLeft', 'Home', 'Space']) await page.keyboard.press(key);
  assert.equal(await page.textContent('#moment'), 'now');
}));

test('a paused page says so, steps through its history, and goes live again', { skip }, () => watch(async (page) => {
  await page.keyboard.press('Space');
  await says(page, '#state', /^playback paused$/);
  await page.keyboard.press('ArrowLeft');
  await says(page, '#moment', /ago$/);
  await page.waitForSelector('#tooltip', { state: 'visible' });
  await page.keyboard.press('L');
  await says(page, '#state', /^live$/);
}));

test('the keys + and - zoom, like the buttons with those signs', { skip }, () => watch(async (page) => {
  const zoom = () => page.evaluate(async () => (await import('/main.js')).live.app.player.zoom);
  await page.keyboard.press('+');
  assert.equal(await zoom(), 0.5);
  await page.click('#nearer');
  await page.keyboard.press('-');
  assert.equal(await zoom(), 0.5);
  assert.equal(await page.inputValue('#speed'), '1');
}));

test('what is remembered is bounded', { skip }, async () => {
  await watch(async (page) => {
    const sizes = await page.evaluate(async () => {
      const { History } = await import('/history.js');
      const { Narration } = await import('/narration.js');
      const { Blocks } = await import('/blocks.js');
      const { Metrics } = await import('/metrics.js');
      const replicas = [0, 1, 2, 3].map((id) => ({ id, name: `r${id}` }));
      const history = new History({ n: 4, f: 1, quorum: 3, protocol: 'chained', replicas });
      const listeners = [new Narration(history), new Blocks(), new Metrics(1000, 600, false)];
      for (const listener of listeners) history.listen(listener);
      const status = { span: 100, leader: 0, committed: 0, lockedView: 0, highQcView: 0, timeouts: 0, commands: 0, omitted: 1, paused: false };
      for (let view = 0; view < 60_000; view++) {
        const occurrences = ['entered', 'proposed', 'timedOut', 'certified', 'committed'].map((kind) => ({ at: 100 * view, kind, view, other: view % 4, block: `${view}`, parent: `${view - 1}`, height: view, count: 1 }));
        history.addFrame({ ...status, at: 100 * view, replica: view % 4, view, occurrences });
        history.settle(100 * view);
      }

      const lanes = history.lanes.map((lane) => [lane.occurrences.items.length, lane.entries.items.length, lane.frames.items.length]);
      return [...lanes.flat(), history.messages.items.length, history.unsettled.items.length, listeners[0].sentences.items.length, listeners[0].views.size, listeners[1].known.size, listeners[2].buckets.size];
  });
  for (const size of sizes) assert.ok(size <= 30_000, String(sizes));
  assert.ok(sizes.reduce((sum, size) => sum + size) < 160_000, String(sizes));
  });
});
