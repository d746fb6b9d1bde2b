import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';

const CHROMIUM = process.env.CHROMIUM ?? '/usr/bin/chromium';
const FLAGS = ['--headless', '--no-sandbox', '--disable-gpu', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'];

/** Starts a browser. If that fails, returns the reason as a string. */
export async function launch() {
  if (!existsSync(CHROMIUM)) return `no browser at ${CHROMIUM} (apt-get install chromium, or set CHROMIUM)`;
  let playwright;
  try {
    playwright = createRequire(import.meta.url)('playwright-core');
  } catch {
    return 'playwright-core is not installed (npm ci in tests/browser)';
  }
  return playwright.chromium.launch({ executablePath: CHROMIUM, args: FLAGS });
}

/**
 * Opens a page, runs the body on it, and asserts that the page reported no errors.
 * @param {import('playwright-core').Browser} browser
 * @param {string} url
 * @param {object} options the page's options; `forgives` matches the errors that are expected
 * @param {(page: import('playwright-core').Page) => Promise<void>} body
 */
export async function visit(browser, url, { forgives = /^$/, ...options }, body) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, ...options });
  const errors = [];
  page.on('pageerror', (error) => errors.push(String(error.stack)));
  page.on('console', (message) => {
    if (['error', 'warning'].includes(message.type()) && !forgives.test(message.text())) errors.push(message.text());
  });
  try {
    await page.goto(url);
    await body(page);
    assert.deepEqual(errors, []);
  } finally {
    await page.close();
  }
}

/** Waits until the page shows the expected text, and returns the text that it showed. */
export async function says(page, selector, pattern, timeout = 10_000) {
  const said = ([where, source]) => {
    const { textContent } = document.querySelector(where);
    return new RegExp(source).test(textContent) ? textContent : null;
  };
  try {
    return await (await page.waitForFunction(said, [selector, pattern.source], { timeout, polling: 50 })).jsonValue();
  } catch {
    throw new Error(`${selector} does not say ${pattern} within ${timeout} ms, but: ${await page.textContent(selector)}`);
  }
}
