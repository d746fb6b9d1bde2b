import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { hotstuff } from './surroundings.mjs';

const BASE = Number(process.env.BASE_PORT ?? 24500);

/** Runs the binary, without blocking the browser's connection. */
export const run = (...words) => promisify(execFile)(hotstuff, words);

/** Real replicas, started with `hotstuff up`. */
export class RealCluster {
  constructor() {
    this.directory = mkdtempSync(join(tmpdir(), 'hotstuff-page-'));
    this.genesis = join(this.directory, 'genesis.json');
  }

  found(...options) {
    return this.up('--base-port', String(BASE), '--durability', 'os', ...options);
  }

  /** Starts the replicas that are not running. */
  up(...options) {
    return run('up', '--dir', this.directory, ...options);
  }

  async remove() {
    await run('down', '--dir', this.directory);
    rmSync(this.directory, { recursive: true });
  }

  address(id, scheme = 'http') {
    return `${scheme}://127.0.0.1:${BASE + 300 + id}/`;
  }

  signal(id, name) {
    process.kill(Number(readFileSync(join(this.directory, `replica-${id}.pid`), 'utf8').split(' ')[0]), name);
  }

  operate(id, command) {
    return run('pbm', `127.0.0.1:${BASE + 400 + id}`, 'hotstuff', command);
  }

  commit() {
    return run('kv', 'incr', 'clicks', '1', '--genesis', this.genesis);
  }
}
