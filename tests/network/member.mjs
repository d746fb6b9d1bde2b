// A member's process. Its web API is on a Unix socket, so the test's own requests never cross the network under test.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync } from 'node:fs';
import { request } from 'node:http';
import { resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { Site } from './site.mjs';
import { within } from './time.mjs';

class Member {
  #process;

  constructor(name, number) {
    this.name = name;
    this.site = new Site(name, number);
  }

  get #socket() { return resolve(this.name, 'api'); }

  get isRunning() { return this.#process?.exitCode === null && this.#process.signalCode === null; }

  async start() {
    const log = openSync(`logs/${this.name}.log`, 'a');
    this.#process = spawn('ip', ['netns', 'exec', this.name, resolve(this.name, 'program/Notary'), '--urls', `http://unix:${this.#socket}`],
      { cwd: `${this.name}/production/${this.name}.test/node`, stdio: ['ignore', log, log] });
    if (!await within(120, () => !this.isRunning || this.executed()) || !this.isRunning)
      throw new Error(`${this.name} does not start`);
  }

  async stop() {
    this.#process.kill();
    if (!await within(60, () => !this.isRunning) || this.#process.exitCode !== 0)
      throw new Error(`${this.name} did not stop cleanly`);
  }

  kill() { this.#process?.kill('SIGKILL'); }

  async open(path, options) {
    // An error after the headers also ends the response, whose reader handles it.
    const [response] = await once(request({ socketPath: this.#socket, path, ...options }).on('error', () => {}).end(), 'response');
    return response;
  }

  // The status is 0 if there is no valid response.
  async call(path, options = { signal: AbortSignal.timeout(60_000) }) {
    try {
      const response = await this.open(path, options);
      return { status: response.statusCode, body: JSON.parse(await text(response)) };
    } catch (error) {
      return { status: 0, error: error.message };
    }
  }

  // The Totals of Notary.cs, or undefined while the member is down.
  async executed() { return (await this.call('/executed')).body; }

  async health() { return (await this.call('/health')).body?.replace(' ()', '') ?? 'down'; }

  async isHealthy() { return (await this.health()).startsWith('Healthy'); }
}

export const members = ['alpha', 'beta', 'delta', 'gamma'].map((name, index) => new Member(name, index + 1));
export const sites = members.map(member => member.site);
export const forAll = (action, chosen = members) => Promise.all(chosen.map(action));
