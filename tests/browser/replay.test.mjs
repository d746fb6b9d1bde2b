import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { PHONE, says, skip, visit } from './browser.mjs';
import { hotstuff, shoot } from './surroundings.mjs';

const directory = mkdtempSync(join(tmpdir(), 'hotstuff-page-'));
const file = join(directory, 'view-change.html');
const url = pathToFileURL(file).href;

before(() => {
  if (!skip) execFileSync(hotstuff, ['simulate', '--protocol', 'chained', '--scenario', 'view-change', '--page', file]);
});

after(() => rmSync(directory, { recursive: true }));

/** Sets the slider as if the user had dragged it. */
const seek = (page, at) => page.$eval('#time', (slider, value) => {
  slider.value = String(value);
  slider.dispatchEvent(new Event('input'));
}, at);

test('a view change is told in words while it plays, from the file alone', { skip }, async () => {
  await visit(url, {}, async (page) => {
    await says(page, '#caption', /r1 crashes/);
    await page.selectOption('#speed', '0.05');
    await page.focus('#lanes');
    await page.keyboard.press('V');
    const told = await says(page, '#caption', /^r1 led view 1 and was down\. After 250 ms r0, r2 and r3 complained; r2 collected 3 complaints into a timeout certificate and leads view 2\.$/);
    assert.equal(await says(page, '#voice', /timeout certificate/), told);
  });
});

test('the arrow keys step from mark to mark, and each is explained', { skip }, async () => {
  await visit(url, {}, async (page) => {
    await page.keyboard.press('Space');
    await seek(page, 249);
    await page.keyboard.press('ArrowRight');
    await says(page, '#caption', /^The timer of r0 for view 1 expires/);
    await page.keyboard.press('ArrowRight');
    await says(page, '#caption', /^r0 complains about view 1 to r2\.$/);
    await says(page, '#tooltip', /complains.*I give up this view/s);
    await page.keyboard.press('ArrowLeft');
    await says(page, '#caption', /^The timer of r0 for view 1 expires/);
    await page.keyboard.press('End');
    await says(page, '#moment', /^(\S+ ms) of \1$/);
    await page.keyboard.press('Home');
    await says(page, '#moment', /^0\.00 ms of/);
  });
});

/** The page at rest, at the start of the run. */
const STILL = { reducedMotion: 'reduce' };

async function assertSteps(page, patterns) {
  for (const pattern of patterns) {
    await page.keyboard.press('ArrowRight');
    await says(page, '#caption', pattern);
  }
}

test('steps pass the starts, the crash and the summary of the view change', { skip }, () => visit(url, STILL, async (page) => {
  await page.keyboard.press('Home');
  await assertSteps(page, [/^r0 starts/, /^r1 starts/, /^r2 starts/, /^r3 starts/, /^r1 crashes/, /^The timer of r0/]);
  await seek(page, 262);
  await assertSteps(page, [/of r3 .* reaches r2/, /^r2 has a quorum's/, /^r2 leaves/, /^r2 leads/, /^r2 sends/, /^r1 led view 1/]);
}));

/** The bounds of the ring around the explained mark within the canvas, found by its colour. */
const ring = (page) => page.$eval('#lanes', (canvas) => {
  const ratio = canvas.width / canvas.clientWidth;
  const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
  const found = [];
  for (let i = 0; i < data.length; i += 4) if (data[i] === 255 && data[i + 1] === 0 && data[i + 2] === 255) found.push(i / 4);
  // The playhead has the same colour, and is the only column that is taller than a ring.
  const columns = Object.values(Object.groupBy(found, (i) => i % canvas.width));
  const pixels = columns.filter((column) => column.length < 30 * ratio).flat();
  const [xs, ys] = [pixels.map((i) => (i % canvas.width) / ratio), pixels.map((i) => Math.floor(i / canvas.width) / ratio)];
  return { x: Math.min(...xs), y: Math.min(...ys), width: Math.max(...xs) - Math.min(...xs), height: Math.max(...ys) - Math.min(...ys) };
});

/** Gives the ring a colour that no mark has. The page reads its colours when the theme changes. */
async function dyeRing(page) {
  await page.evaluate(() => document.documentElement.style.setProperty('--accent', '#ff00ff'));
  await page.click('#theme');
}

test('the selected mark is whole, and its explanation covers no lane', { skip }, async () => {
  for (const options of [{}, PHONE]) {
    await visit(url, { ...STILL, ...options, forgives: /willReadFrequently/ }, async (page) => {
      await dyeRing(page);
      await seek(page, 261.5);
      for (const told of [/of r3 .* reaches r2/, /r2 has a quorum's/, /r2 leaves/, /r2 leads view 2 and/, /r2 sends its vote/]) {
        await page.keyboard.press('ArrowRight');
        await says(page, '#tooltip', told);
        const { width, height } = await ring(page);
        assert.ok(height > 15 && Math.abs(width - height) <= 2, `${told}: ${width} by ${height}`);
        const [tooltip, lanes] = [await page.locator('#tooltip').boundingBox(), await page.locator('#lanes').boundingBox()];
        assert.ok(tooltip.y + tooltip.height <= lanes.y + 40, String(told));
      }
    });
  }
});

test('a tap on a mark explains it', { skip }, () => visit(url, { ...STILL, ...PHONE, forgives: /willReadFrequently/ }, async (page) => {
  await dyeRing(page);
  await seek(page, 249);
  await page.keyboard.press('ArrowRight');
  await says(page, '#tooltip', /The timer of r0/);
  const { x, y, width, height } = await ring(page);
  await seek(page, 250);
  await page.waitForSelector('#tooltip', { state: 'hidden' });
  await page.tap('#lanes', { position: { x: x + width / 2, y: y + height / 2 } });
  await says(page, '#caption', /^The timer of r0/);
  await page.waitForSelector('#tooltip', { state: 'visible' });
}));

test('the lessons explain a complaint to a later leader and a copy of a vote', { skip }, () => visit(url, STILL, async (page) => {
  await seek(page, 249);
  for (let i = 0; i < 4; i++) await page.keyboard.press('ArrowRight');
  await says(page, '#tooltip', /r2 complains about view 1 to r3.*the next leader other than the sender/);
  await seek(page, 292);
  await page.keyboard.press('ArrowRight');
  await says(page, '#tooltip', /r0 sends a copy of its vote .* of view 2 to r2.*may send copies/);
}));

test('a playing run does not ask for play, and a view change is no faster', { skip }, () => visit(url, STILL, async (page) => {
  await says(page, '#caption', /Press [Pp]lay/);
  const speed = await page.inputValue('#speed');
  await page.click('#play');
  assert.doesNotMatch(await says(page, '#caption', /^(?!.*Press [Pp]lay)/), /crashes/);
  await page.click('#change');
  assert.ok(Number(await page.inputValue('#speed')) <= Number(speed));
}));

test('chain, replicas and figures are those of the moment that is shown', { skip }, async () => {
  await visit(url, {}, async (page) => {
    await page.keyboard.press('Space');
    await seek(page, 320);
    await says(page, '#replicas', /r1crashed/);
    await says(page, '#view', /^4$/);
    const states = await page.$$eval('#chain-rows tr', (rows) => rows.map((row) => row.children[4].textContent));
    assert.deepEqual(states, ['proposed', 'certified', 'locked']);
    await page.keyboard.press('End');
    await says(page, '#replicas', /r1follows|r1leads/);
    assert.ok((await page.$$eval('#chain-rows tr', (rows) => rows.filter((row) => row.children[4].textContent === 'committed').length)) > 5);
  });
});

test('every control can be reached by the keyboard and has a name', { skip }, async () => {
  await visit(url, {}, async (page) => {
    const reached = new Set();
    for (let i = 0; i < 40; i++) {
      await page.keyboard.press('Tab');
      reached.add(await page.evaluate(() => document.activeElement.id));
    }

    for (const control of ['theme', 'lanes', 'play', 'back', 'next', 'speed', 'nearer', 'farther', 'change', 'time']) assert.ok(reached.has(control), control);
    const unnamed = await page.$$eval('button, select, input, canvas[role]', (all) => all.filter((one) => !one.hidden && !one.getAttribute('aria-label') && !one.textContent.trim() && !one.labels?.length).map((one) => one.outerHTML));
    assert.deepEqual(unnamed, []);
  });
});

test('the seeds of the simulator play to their end without an error', { skip }, async () => {
  for (const args of [['--protocol', 'basic', '--seed', '42'], ['--replicas', '16', '--protocol', 'hotstuff2', '--seed', '7'], ['--twins', '--seed', '120000']]) {
    execFileSync(hotstuff, ['simulate', ...args, '--page', join(directory, 'seed.html')]);
    await visit(pathToFileURL(join(directory, 'seed.html')).href, {}, async (page) => {
      await page.selectOption('#speed', '10');
      await says(page, '#moment', /^(\S+ ms) of \1$/);
    });
  }
});

test('pictures: light and dark, wide and narrow, and none is wider than the window', { skip }, async () => {
  for (const [name, width, height, colorScheme] of [['light', 1280, 800, 'light'], ['dark', 1280, 800, 'dark'], ['narrow-light', 360, 800, 'light'], ['narrow-dark', 360, 800, 'dark'], ['4k', 3840, 2160, 'dark']]) {
    await visit(url, { viewport: { width, height }, colorScheme }, async (page) => {
      await page.keyboard.press('Space');
      await seek(page, 320);
      await says(page, '#caption', /timeout certificate/);
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= window.innerWidth), name);
      await shoot(page, `replay-${name}`);
    });
  }
});

test('without motion the picture moves in steps', { skip }, async () => {
  await visit(url, { reducedMotion: 'reduce' }, async (page) => {
    await says(page, '#play', /^Play$/);
  });
});
