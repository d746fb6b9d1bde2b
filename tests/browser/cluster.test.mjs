import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { after, before, test } from 'node:test';
import { assertKnowsNothing, gone, outages, says, skip, visit } from './browser.mjs';
import { RealCluster } from './real.mjs';
import { hotstuff, shoot } from './surroundings.mjs';

/** The replica that serves the page. */
const SERVER = 2;
/** A disconnected leader is replaced so quickly that any of these sentences may be told. */
const VIEW_CHANGE = /complained; |votes of view \d+ in the complaints|has waited .* in view|Commands commit again/;
const ALL_REPORT = /^(r\dworking(leads|follows)[^w]+){4}$/;

const cluster = new RealCluster();

before(() => skip || cluster.found('--replicas', '4'));
after(() => cluster.remove());

/** Opens the page, and runs the body once all replicas report. */
async function watch(body) {
  await cluster.up();
  await visit(cluster.address(SERVER), { colorScheme: 'dark', forgives: gone }, async (page) => {
    await says(page, '#replicas', ALL_REPORT);
    await says(page, '#health', /Healthy/);
    await page.evaluate(() => {
      const card = document.querySelector('#health');
      window.cards = new Set();
      new MutationObserver(() => window.cards.add(card.textContent)).observe(card, { subtree: true, childList: true, characterData: true });
    });
    await body(page);
  });
}

const healthOf = async (id) => (await (await fetch(`${cluster.address(id)}api/v1/node`)).json()).health;

/** After a gap, the page shows the chain's progress, and has blamed no other replica. */
async function assertRecovers(page) {
  await says(page, '#replicas', ALL_REPORT);
  await says(page, '#height', /^[1-9]/);
  await says(page, '#events', /This page hears r2 again/);
  await says(page, '#health', /Healthy/);
  assert.doesNotMatch(await page.evaluate(() => [...window.cards].join()), /Halted|ask the member/);
  assert.doesNotMatch(await page.textContent('#events'), /no longer arrive|fallen silent/);
  for (const kinds of Object.values(await outages(page))) assert.deepEqual([...new Set(kinds)], ['unknown']);
}

test('a restart of the serving node is shown as a gap, and accuses nobody', { skip }, () => watch(async (page) => {
  cluster.signal(SERVER, 'SIGKILL');
  await cluster.commit();
  await assertKnowsNothing(page, 'r2');
  await shoot(page, 'live-lost');
  await cluster.up();
  await assertRecovers(page);
}));

test('a freeze of the serving node is shown as a gap, and accuses nobody', { skip }, () => watch(async (page) => {
  cluster.signal(SERVER, 'SIGSTOP');
  try {
    await assertKnowsNothing(page, 'r2');
    await cluster.commit();
    // Only then does the node wake up without links.
    await visit(cluster.address(0), {}, (other) => says(other, '#findings', /r2: not connected/));
  } finally {
    cluster.signal(SERVER, 'SIGCONT');
  }
  await assertRecovers(page);
}));

test("another replica's pause is shown at once, with the step that the replica itself gives", { skip }, () => watch(async (page) => {
  await cluster.operate(3, 'pause');
  try {
    const told = await says(page, '#findings', /r3: reports that an operator paused it/);
    const { nextStep } = (await healthOf(3)).findings.find(({ code }) => code === 'paused');
    assert.ok(told.includes(nextStep), told);
    await says(page, '#replicas', /r3connected/);
  } finally {
    await cluster.operate(3, 'resume');
  }
}));

test('the page tells a view change, says whether commands commit, and gives the next step', { skip }, () => watch(async (page) => {
  const options = ['--genesis', cluster.genesis, '--outstanding', '8', '--warmup', '0', '--duration', '600s'];
  const load = spawn(hotstuff, ['bench', ...options], { stdio: 'ignore' });
  try {
    await says(page, '#caption', /views per second/);
    await shoot(page, 'live-busy');
    cluster.signal(3, 'SIGKILL');
    await says(page, '#caption', VIEW_CHANGE);
  } finally {
    load.kill('SIGKILL');
  }
  await says(page, '#health', /Degraded as r2 sees it\s+Commands commit, but.*\s+Next step: tell the members.*\s+r3: not connected; ask/);
  await says(page, '#replicas', /r3not connectedno reports$/);
  await shoot(page, 'live-degraded');

  cluster.signal(1, 'SIGKILL');
  await says(page, '#health', /Halted as r2 sees it\s+Commands do not commit/);
  await says(page, '#findings', /r1 and r3: not connected/);
  assert.equal(await page.textContent('#next-step'), `${(await healthOf(SERVER)).nextStep}.`);
  await shoot(page, 'live-halted');
}));
