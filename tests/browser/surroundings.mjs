import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '../..');

/** The binary under test. */
export const hotstuff = process.env.HOTSTUFF ?? join(root, 'src/HotStuff.Host/bin/Release/net11.0/hotstuff');

/** The sample that each member of a consortium runs. */
export const counter = process.env.COUNTER ?? join(root, 'samples/Counter/bin/Release/net11.0/Counter.dll');

/** The directory for screenshots. If it is not set, none are taken. */
const pictures = process.env.PICTURES;

/** Takes a screenshot of the window. */
export async function shoot(page, name) {
  if (!pictures) return;
  mkdirSync(pictures, { recursive: true });
  await page.screenshot({ path: join(pictures, `page-${name}.png`) });
}
