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
    await says(page, '#health', /Healthy\s+Commands commit, and the chain tolerates 1 more fault/);
    await says(page, '#rules', /^2 \(3 installed\)$/);
    await says(page, '#what', /chain settlement$/);
    await says(page, '#requests', /Pay1,2003001 tooLate/);
    node.kill(3);
    await says(page, '#health', /Degraded\s+Commands commit, but one more fault can halt the chain; tell the members. r3: not connected; ask its member/);
    await says(page, '#tolerates', /^0 of 1$/);
    node.kill(2);
    await says(page, '#health', /Halted\s+Commands do not commit, because too few replicas are ready; see the manual. r2 and r3: not connected/);
    node.epoch = 1;
    // A new epoch reloads the page, which needs the node.
    await page.waitForEvent('load');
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
    assert.equal(await page.locator('.faulty').count(), 0);
  });
});

test("lanes, controls and legend fit a laptop's first screen, and a dead replica stands out", { skip }, async () => {
  await watch({}, async (page, node) => {
    await says(page, '#replicas', /r3working(follows|leads)/);
    node.kill(3);
    await says(page, '#replicas', /r3not connected/);
    assert.deepEqual(await page.locator('.faulty th').allTextContents(), ['r3']);
    // The whole screen, and what a browser's toolbars leave of it.
    for (const height of [768, 640]) {
      await page.setViewportSize({ width: 1366, height });
      await page.waitForFunction(() => {
        const [lanes, play, legend] = ['lanes', 'play', 'legend'].map((id) => document.getElementById(id).getBoundingClientRect());
        return lanes.bottom <= play.top && play.bottom <= legend.top && legend.bottom <= window.innerHeight;
      });
    }
  });
});

test('a paused page draws the block of a locked view as locked, although the lock is not stored yet', { skip }, async () => {
  await watch({}, async (page) => {
    const states = await page.evaluate(async () => {
      const blocks = new (await import('/blocks.js')).Blocks();
      for (const [block, view] of [['a', 1], ['b', 2], ['twin', 2]]) blocks.occurrence({ kind: 'proposed', at: 1, block, view, height: view });
      blocks.occurrence({ kind: 'certified', at: 2, block: 'b', view: 2 });
      return Object.fromEntries(blocks.at(3, 10, [1, 2]).map(({ id, state }) => [id, state]));
    });
    assert.deepEqual(states, { a: 'locked', b: 'locked', twin: 'proposed' });
  });
});

const OWNER = { isMember: false, owners: ['alpha', 'beta', '<b>delta', 'gamma'] };

test('an owner sees what its replica knows of each member on the first screen, and no empty lanes', { skip }, async () => {
  await watch(OWNER, async (page, node) => {
    await says(page, '#replicas', /r0 \(alpha\)workingthis node.*r1 \(beta\)workingnowheight 1127.0.0.1r2 \(<b>delta\)/);
    node.kill(3);
    await says(page, '#health', /Degraded.*\s+.*r3 \(gamma\) is not connected/);
    await says(page, '#replicas', /r3 \(gamma\)not connected1 min 15 s ago/);
    const lanes = await page.locator('#lanes').boundingBox();
    assert.ok(lanes.height < 200 && lanes.y + lanes.height < 800, JSON.stringify(lanes));

    node.isMember = true;
    await page.waitForFunction(() => document.getElementById('lanes').clientHeight > 250);
  });
});

test('the charts are blank while the page was not watching, and do not pile that time up afterwards', { skip }, async () => {
  await watch(OWNER, async (page) => {
    const commands = await page.evaluate(async () => {
      const metrics = new (await import('/metrics.js')).Metrics(1000, 600, false);
      for (const [at, total] of [[1100, 500], [1200, 505], [3100, 900], [3200, 907]]) metrics.frame({ replica: 0, at, span: 100, commands: total, timeouts: 0, views: 0 });
      return metrics.upTo(3200, 4).map((bucket) => bucket.commands);
    });
    assert.deepEqual(commands, [null, 5, null, 7]);
  });
});

test('an owner is told that the next leader lost the votes, and not that a working leader proposed nothing', { skip }, async () => {
  await watch(OWNER, async (page, node) => {
    await says(page, '#state', /^live$/);
    node.kill(3);
    node.command();
    await says(page, '#events', /in view 6: its votes went to r3 \(gamma\)/);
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
