import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { after } from 'node:test';

const CHROMIUM = process.env.CHROMIUM ?? '/usr/bin/chromium';
const FLAGS = ['--disable-gpu', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'];
/** Only a failing test waits this many milliseconds. */
const TIMEOUT = Number(process.env.PAGE_TIMEOUT ?? 60_000);

/** Starts a browser. If that fails, returns the reason as a string. */
async function launch() {
  if (!existsSync(CHROMIUM)) return `no browser at ${CHROMIUM} (apt-get install chromium, or set CHROMIUM)`;
  let playwright;
  try {
    playwright = createRequire(import.meta.url)('playwright-core');
  } catch {
    return 'playwright-core is not installed (npm ci in tests/browser)';
  }
  return playwright.chromium.launch({ executablePath: CHROMIUM, args: FLAGS });
}

/** All tests of a file share this browser. */
const browser = await launch();

/** Why the tests cannot run, or false. */
export const skip = typeof browser === 'string' ? browser : false;

after(() => skip || browser.close());

/** The browser's error messages for an unreachable node. */
export const gone = /net::ERR_|503/;

export const PHONE = { viewport: { width: 360, height: 640 }, hasTouch: true, isMobile: true };

/**
 * Opens a page, runs the body on it, and asserts that the page reported no errors.
 * @param {string} url
 * @param {object} options the page's options; `forgives` matches the errors that are expected
 * @param {(page: import('playwright-core').Page) => Promise<void>} body
 */
export async function visit(url, { forgives = /^$/, ...options }, body) {
  const page = await browser.newPage({ viewport: { width: 1366, height: 768 }, ...options });
  page.setDefaultTimeout(TIMEOUT);
  const errors = [];
  page.on('pageerror', (error) => errors.push(String(error.stack)));
  page.on('console', (message) => {
    if (['error', 'warning'].includes(message.type()) && !forgives.test(message.text())) errors.push(message.text());
  });
  try {
    await page.goto(url);
    await body(page);
  } finally {
    await page.close();
    // An error in the page says more than the timeout that it causes.
    assert.deepEqual(errors, []);
  }
}

/** Waits until the page shows the expected text, and returns the text that it showed. */
export async function says(page, selector, pattern) {
  const said = ([where, source]) => {
    const textContent = document.querySelector(where)?.textContent;
    return textContent !== undefined && new RegExp(source).test(textContent) ? textContent : null;
  };
  try {
    return await (await page.waitForFunction(said, [selector, pattern.source], { polling: 50 })).jsonValue();
  } catch (cause) {
    throw new Error(`${selector} does not say ${pattern}, but: ${await page.locator(selector).allTextContents()}`, { cause });
  }
}

/** The kinds of outages that the live timeline draws in each replica's lane. */
export const outages = (page) => page.evaluate(async () => {
  const { lanes } = (await import('/main.js')).live.history;
  return Object.fromEntries(lanes.map((lane) => [lane.id, lane.outages.filter(({ from, to }) => to > from).map(({ kind }) => kind)]));
});

/** Waits until the page shows that it has lost the serving node, and asserts that it states nothing about the present. */
export async function assertKnowsNothing(page, name) {
  await says(page, '#state', /^no contact$/);
  const caption = await says(page, '#caption', /is unknown, because/);
  assert.ok(caption.endsWith(`this page lost contact with ${name}.`), caption);
  await says(page, '#health', /Unknown\s+This page gets no status from .* cannot tell whether commands commit\.\s+Next step: open another/);
  await says(page, 'header .figures', /^\s*leader–\s+view–\s+height–\s+commands\/s–\s*$/);
  await says(page, '#replicas', /^(?!.*(working|leads|follows|silent|no reports))/);
  assert.equal(await page.textContent('#facts'), '');
  assert.equal(await page.locator('.faulty').count(), 0);
  assert.ok((await page.title()).startsWith(`No contact · ${name} · `));
}
