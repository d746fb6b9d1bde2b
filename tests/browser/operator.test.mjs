import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gone, PHONE, says, skip, visit } from './browser.mjs';
import { FakeNode } from './fakenode.mjs';
import { shoot } from './surroundings.mjs';

/** Opens the page of an idle cluster that has committed one command. */
async function watch(settings, body, options = {}) {
  const node = Object.assign(new FakeNode({ viewMs: 2 }), { isIdle: true }, settings);
  await node.start();
  node.command();
  try {
    await visit(`http://127.0.0.1:${node.port}/`, { forgives: gone, ...options }, (page) => body(page, node));
  } finally {
    await node.stop();
  }
}

test('the top of the page follows the health of the cluster, and withdraws its verdict when the node is gone', { skip }, async () => {
  await watch({}, async (page, node) => {
    await says(page, '#health', /Healthy as r0 sees it\s+Commands commit, and the chain tolerates 1 more fault/);
    await says(page, '#rules', /^2 \(3 installed\)$/);
    await says(page, '#what', /chain settlement$/);
    await says(page, '#requests', /Pay1,2003001 tooLate/);
    node.kill(3);
    await says(page, '#health', /Degraded.*\s+Commands commit, but.*\s+Next step: tell the members.*\s+r3: not connected; ask the member/);
    await says(page, '#tolerates', /^0 of 1$/);
    node.kill(2);
    await says(page, '#health', /Halted.*\s+Commands do not commit.*\s+Next step: see the manual\.\s+r2 and r3: not connected/);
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
    await says(page, '#replicas', /r2connectedpaused.*999,999/);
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
    await says(page, '#findings', /^r3 \(gamma\): not connected/);
    await says(page, '#replicas', /r3 \(gamma\)not connected1 min 15 s ago/);
    const lanes = await page.locator('#lanes').boundingBox();
    assert.ok(lanes.height < 200 && lanes.y + lanes.height < 800, JSON.stringify(lanes));

    node.isMember = true;
    await page.waitForFunction(() => document.getElementById('lanes').clientHeight > 250);
  });
});

test("a phone's first screen names the replica, says whether commands commit, and gives the next step", { skip }, async () => {
  for (const colorScheme of ['light', 'dark']) {
    await watch({ owners: ['alpha-clearing', 'beta-clearing', 'delta-clearing', 'gamma-clearing'] }, async (page, node) => {
      await says(page, '#replicas', /r3 \(gamma-clearing\)working(follows|leads)/);
      for (const id of [1, 2, 3]) node.kill(id);
      await says(page, '#replicas', /(not connected(no reports|silent).*){3}/);
      await shoot(page, `phone-${colorScheme}`);
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);
      assert.match(await page.textContent('#title'), /^r0 \(alpha-clearing\)/);
      for (const id of ['title', 'state', 'verdict', 'explanation', 'next-step', 'findings']) {
        const { x, y, width, height } = await page.locator(`#${id}`).boundingBox();
        assert.ok(x + width <= 360 && y + height <= 640, id);
      }
    }, { ...PHONE, colorScheme });
  }
});

test('a phone in landscape shows every row of the table of replicas', { skip }, async () => {
  await watch({}, async (page) => {
    await says(page, '#replicas', /r3working(follows|leads)/);
    for (const width of [640, 915]) {
      await page.setViewportSize({ width, height: 360 });
      assert.equal(await page.$eval('[aria-label="Table of replicas"]', (table) => table.scrollHeight - table.clientHeight), 0);
    }
  }, PHONE);
});

test('an empty table is no tab stop', { skip }, async () => {
  await watch({}, async (page) => {
    await says(page, '#evidence', /two votes/);
    await page.evaluate(async () => (await import('/main.js')).live.app.tables.showEvidence([]));
    await page.focus('[aria-label="List of events"]');
    await page.keyboard.press('Tab');
    assert.equal(await page.evaluate(() => document.activeElement.ariaLabel), 'Table of rejected inputs');
  });
});

test('the narration names no culprit and no collector that the page has not seen', { skip }, async () => {
  await watch({}, async (page) => {
    const sentences = await page.evaluate(async () => {
      const history = new (await import('/history.js')).History({ quorum: 3, protocol: 'chained', replicas: [{ id: 0, name: 'r0' }] });
      const narration = new (await import('/narration.js')).Narration(history);
      narration.occurrence({ at: 0, kind: 'entered', replica: 0, view: 5, other: 1 });
      narration.note({ at: 1, replica: null, kind: 'gap', text: 'A gap.' });
      narration.occurrence({ at: 9_000, kind: 'timedOut', replica: 0, view: 5 });
      narration.occurrence({ at: 9_010, kind: 'viewChanged', replica: 0, view: 6, other: 2 });
      return narration.sentences.items.map(({ text }) => text);
    });
    assert.deepEqual(sentences.slice(1), [
      'r0 has waited too long in view 5: no certificate has arrived. It stops voting, and complains.',
      'View 5 produced no certificate. Then a quorum complained; a timeout certificate ended the view, and r2 leads view 6.',
    ]);
  });
});

test('a view change without a reported timeout does not count idle time as waiting', { skip }, async () => {
  await watch({}, async (page) => {
    const told = await page.evaluate(async () => {
      const history = new (await import('/history.js')).History({ quorum: 3, protocol: 'chained', replicas: [{ id: 0, name: 'r0' }] });
      const narration = new (await import('/narration.js')).Narration(history);
      narration.occurrence({ at: 0, kind: 'entered', replica: 0, view: 5, other: 1 });
      narration.occurrence({ at: 20_000, kind: 'viewChanged', replica: 0, view: 6, other: 2 });
      return narration.sentences.items.at(-1).text;
    });
    assert.match(told, /Then a quorum complained/);
  });
});

test("a first frame that arrived late does not reorder a replica's views", { skip }, async () => {
  await watch({}, async (page) => {
    const views = await page.evaluate(async () => {
      const history = new (await import('/history.js')).History({ self: 0, n: 1, replicas: [{ id: 0, name: 'r0' }] });
      const watcher = new (await import('/watch.js')).Watch(history);
      for (const [view, shift] of [[1, 300], [2, 0], [3, 0]]) {
        const at = 100 * view;
        watcher.hear({ replica: 0, at, span: 100, view, leader: 0, occurrences: [{ kind: 'entered', at, view }] }, shift, at);
      }
      return history.lanes[0].entries.items.map(({ view }) => view);
    });
    assert.deepEqual(views, [1, 2, 3]);
  });
});

test('a simulated replica that never restarts stays down, although its frames are added after the note', { skip }, async () => {
  await watch({}, async (page) => {
    const kind = await page.evaluate(async () => {
      const history = new (await import('/history.js')).History({ n: 1, replicas: [{ id: 0, name: 'r0' }] });
      history.addNote({ at: 30, replica: 0, kind: 'crash', text: 'crashes' });
      history.addFrame({ replica: 0, at: 0, span: 0, view: 1, leader: 0, occurrences: [] });
      return history.lanes[0].outageAt(100)?.kind;
    });
    assert.equal(kind, 'crashed');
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
