import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { launch, says, visit } from './browser.mjs';
import { FakeNode } from './fakenode.mjs';

const browser = await launch();
const skip = typeof browser === 'string' ? browser : false;

after(async () => {
  if (!skip) await browser.close();
});

/** Opens the page of an idle cluster that has committed one command. */
async function watch(settings, body) {
  const node = Object.assign(new FakeNode({ viewMs: 2 }), { isIdle: true }, settings);
  await node.start();
  node.command();
  try {
    await visit(browser, `http://127.0.0.1:${node.port}/`, { forgives: /ERR_/ }, (page) => body(page, node));
  } finally {
    await node.stop();
  }
}

test('the top of the page follows the health of the cluster, and withdraws its verdict when the node is gone', { skip }, async () => {
  await watch({}, async (page, node) => {
    await says(page, '#health', /Healthy\s+All 4 replicas are working. The cluster tolerates 1 more fault/);
    await says(page, '#rules', /^2 \(3 installed\)$/);
    await says(page, '#what', /chain settlement$/);
    await says(page, '#requests', /Pay1,2003001 tooLate/);
    node.kill(3);
    await says(page, '#health', /Degraded\s+One more fault halts the cluster. r3 is not connected/);
    await says(page, '#tolerates', /^0 of 1$/);
    node.kill(2);
    await says(page, '#health', /Halted\s+A commit needs 3 working replicas, and r0 sees 2. r2 and r3 are not connected/);
    node.epoch = 1;
    await says(page, '#epoch', /^1$/);
    await node.stop();
    await says(page, '#verdict', /^Unknown$/);
  });
});

test('forged reports of other replicas change neither the verdict nor the height', { skip }, async () => {
  await watch({}, async (page, node) => {
    Object.assign(node.replicas[2], { isPaused: true });
    Object.assign(node.replicas[3], { committed: 999_999 });
    await says(page, '#replicas', /r2workingpaused.*999,999/);
    assert.equal(await page.textContent('#verdict'), 'Healthy');
    assert.equal(await page.textContent('#height'), '2');
  });
});

test('without a management cluster, the page says why other replicas have no reports', { skip }, async () => {
  await watch({ isMember: false }, async (page) => {
    await says(page, '#unreported', /no reports from r1, r2 and r3, because r0 is not in a management cluster/);
    await says(page, '#replicas', /r3workingno reports/);
    await says(page, '#verdict', /^Healthy$/);
  });
});

test('an idle cluster shows its chain, does not count idle time as a view, and magnifies a single command', { skip }, async () => {
  await watch({}, async (page, node) => {
    await says(page, '#chain', /view 4/);
    for (let i = 0; i < 2; i++) {
      await page.waitForTimeout(600);
      node.command();
    }

    await says(page, '#events', /of view 9, 5 commands/);
    await page.waitForTimeout(500);
    const { longest, width } = await page.evaluate(async () => {
      const { app } = (await import('/main.js')).live;
      const xs = app.lanes.drawn.filter(({ occurrence }) => occurrence.view > 9).map(({ x }) => x);
      return { longest: Math.max(...app.metrics.upTo(app.player.end, 10).map((bucket) => bucket.longest)), width: Math.max(...xs) - Math.min(...xs) };
    });
    assert.ok(longest > 0 && longest < 100, `the longest view took ${longest} ms`);
    assert.ok(width > 400, `the command is ${width} pixels wide`);
  });
});
