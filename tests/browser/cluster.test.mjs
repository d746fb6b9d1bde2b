import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { launch, says, visit } from './browser.mjs';
import { hotstuff, shoot } from './surroundings.mjs';

const BASE = Number(process.env.BASE_PORT ?? 24500);
const HTTP = BASE + 300;
/** The replica that serves the page. */
const SERVER = 0;
/** The browser's error messages for an unreachable node. */
const gone = /ERR_CONNECTION_REFUSED|ERR_INCOMPLETE_CHUNKED_ENCODING|ERR_EMPTY_RESPONSE|ERR_CONNECTION_RESET|503/;
/** A disconnected leader is replaced so quickly that any of these sentences may be the one that stays. */
const VIEW_CHANGE = /complained; r\d collected|votes of view \d+ in the complaints|has waited .* in view|Commands commit again/;

const browser = await launch();
const skip = typeof browser === 'string' ? browser : false;
const directory = mkdtempSync(join(tmpdir(), 'hotstuff-cluster-'));
/** Starts the replicas that are not running. */
const up = (...options) => execFileSync(hotstuff, ['up', '--dir', directory, ...options]);
let load;

/** Kills a replica as an operator would, and returns the time at which its process was gone. */
async function kill(id) {
  const pid = Number(readFileSync(join(directory, `replica-${id}.pid`), 'utf8').split(' ')[0]);
  spawn(hotstuff, ['pbm', `127.0.0.1:${BASE + 400 + id}`, 'hotstuff', 'kill'], { stdio: 'ignore' });
  for (let i = 0; i < 4000 && runs(pid); i++) await setTimeout(5);
  return Date.now();
}

/** Whether a process is running. A killed process stays in the process table as a zombie until it is reaped. */
function runs(pid) {
  try {
    return !/\) [ZX]/.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}

before(() => {
  if (skip) return;
  up('--replicas', '4', '--base-port', String(BASE), '--durability', 'os');
  load = spawn(hotstuff, ['bench', '--genesis', join(directory, 'genesis.json'), '--outstanding', '8', '--warmup', '0', '--duration', '600'], { stdio: 'ignore' });
});

after(async () => {
  if (!skip) {
    load.kill('SIGINT');
    await browser.close();
    execFileSync(hotstuff, ['down', '--dir', directory]);
  }

  rmSync(directory, { recursive: true });
});

test('a killed leader: the page names the silent replica and tells the view change, and the node that serves it may be restarted', { skip, timeout: 240_000 }, async (context) => {
  await visit(browser, `http://127.0.0.1:${HTTP + SERVER}/`, { colorScheme: 'dark', forgives: gone }, async (page) => {
    await says(page, '#state', /^live/, 30_000);
    await says(page, '#caption', /views per second/, 30_000);
    await page.waitForTimeout(6_000);
    await shoot(page, 'live-busy');
    // A caption about an earlier stall of the machine must not be mistaken for the effect of the kill.
    await page.waitForSelector('#caption:not(.trouble)', { timeout: 60_000 });
    const leader = await leaderOtherThan(page, SERVER);
    const killing = kill(leader);
    const trouble = await says(page, '#caption', /has waited|in the complaints|has fallen silent|complained/, 20_000);
    const toldTrouble = Date.now();
    const change = await says(page, '#caption', VIEW_CHANGE, 20_000);
    const toldChange = Date.now();
    const killed = await killing;
    context.diagnostic(`trouble is told ${toldTrouble - killed} ms after the kill: ${trouble}`);
    context.diagnostic(`the view change ${toldChange - killed} ms after it: ${change}`);
    await says(page, '#state', new RegExp(`r${leader} silent`), 20_000);
    await says(page, '#health', new RegExp(`Degraded.*\\s+.*r${leader} is not connected`));
    await page.waitForTimeout(2_000);
    await shoot(page, 'live-dark');
    await page.keyboard.press('v');
    await says(page, '#caption', VIEW_CHANGE, 20_000);
    await page.waitForTimeout(1_000);
    await page.keyboard.press('Space');
    await shoot(page, 'live-slowly');
    await page.keyboard.press('l');
    up();
    await says(page, '#state', /^live$/, 60_000);
    await kill(SERVER);
    await says(page, '#state', /^reconnecting/, 20_000);
    up();
    await says(page, '#state', /^live$/, 60_000);
    await says(page, '#facts', /ready/);
    await says(page, '#verdict', /^Healthy$/, 60_000);
    // A replica joins the management cluster a few seconds after it starts serving.
    await says(page, '#members', /akka\.tcp/, 30_000);
  });
});

/** The current leader, other than the replica that serves the page. */
async function leaderOtherThan(page, server) {
  for (let i = 0; i < 200; i++) {
    const leader = Number((await page.textContent('#leader')).slice(1));
    if (Number.isInteger(leader) && leader !== server) return leader;
    await page.waitForTimeout(20);
  }

  throw new Error(`r${server} leads all the time`);
}
