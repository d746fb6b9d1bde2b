import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { assertKnowsNothing, gone, says, skip, visit } from './browser.mjs';
import { RealCluster, run } from './real.mjs';
import { counter, shoot } from './surroundings.mjs';

const cluster = new RealCluster();
const operator = (member) => join(cluster.directory, member, 'operator');
const address = cluster.address(0, 'https');
const withToken = (member) => `${address}?token=${readFileSync(join(operator(member), 'http.token'), 'utf8').trim()}`;
const kill = (member) => run('pbm', '--dir', operator(member), '--yes', 'hotstuff', 'kill');

/** A browser on another machine, behind a proxy: callers on this machine need no token. It does not know the member's authority. */
const REMOTE = {
  extraHTTPHeaders: { 'X-Forwarded-For': '192.0.2.1' },
  ignoreHTTPSErrors: true,
  forgives: new RegExp(`${gone.source}|401`),
};

before(() => skip || cluster.found('--program', counter, '--owners', 'alpha,beta,delta,gamma'));
after(() => cluster.remove());

test("a member's page opens only with that member's token", { skip }, () => visit(address, REMOTE, async (page) => {
  await says(page, 'body', /remote callers must send the token/);
  assert.equal((await page.goto(withToken('beta'))).status(), 401);
  await page.goto(withToken('alpha'));
  await says(page, '#title', /^r0 \(alpha\)/);
  assert.equal(page.url(), address);
  await page.reload();
  await says(page, '#explanation', /^Commands commit/);
  await says(page, '#requests', /Add[1-9]/);
}));

test("a member's page survives a restart of its node, and asks for the token once its cookie is gone", { skip }, async () => {
  await visit(withToken('alpha'), REMOTE, async (page) => {
    await says(page, '#state', /^live$/);
    await kill('alpha');
    await assertKnowsNothing(page, 'r0 (alpha)');
    const cookies = await page.context().cookies();
    await page.context().clearCookies();
    await cluster.up();
    await says(page, '#health', /no valid token for r0 \(alpha\)\.\s+Next step: open this address with \/\?token=/);
    await page.context().addCookies(cookies);
    await says(page, '#verdict', /^Healthy$/);
  });
});

test("a member's page names the member whose replica is down", { skip }, () => visit(withToken('alpha'), REMOTE, async (page) => {
  await says(page, '#verdict', /^Healthy$/);
  await kill('gamma');
  await says(page, '#findings', /^r3 \(gamma\): not connected; ask the member/);
  assert.equal(await page.title(), 'Degraded · r0 (alpha) · local · HotStuff');
  await shoot(page, 'owner');
}));
