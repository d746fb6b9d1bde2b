// Follows a company's change feed for ever, and appends each change to a file, from whose last position it also continues.
//
//     node subscriber.mjs COMPANY_FILE COPY
import { appendFileSync, existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { readLines, request } from './files.mjs';

const [companyFile, copy] = process.argv.slice(2);
let position = existsSync(copy) ? readLines(copy).at(-1).position : '0';

function keep(change) {
  appendFileSync(copy, `${JSON.stringify(change)}\n`);
  position = change.position;
}

// After a restore, the copy may have changes that the chain has given up. The feed is short enough to be read again from its start.
function handleProblem(problem) {
  console.log(`${new Date().toISOString()} ${JSON.stringify(problem)}`);
  if (problem.code === 'OtherHistory')
    keep({ event: 'reset', position: '0' });
}

async function follow() {
  const response = await request(companyFile, `/changes?after=${position}`);
  if (response.status !== 200)
    return handleProblem(await response.json());
  let event;
  for await (const line of createInterface({ input: Readable.fromWeb(response.body) })) {
    if (line.startsWith('event: '))
      event = line.slice('event: '.length);
    else if (line.startsWith('data: ') && event === 'feed-error')
      handleProblem(JSON.parse(line.slice('data: '.length)));
    else if (line.startsWith('data: '))
      keep({ event, ...JSON.parse(line.slice('data: '.length)) });
  }
}

for (;;) {
  await follow().catch(problem => console.log(`${new Date().toISOString()} ${problem.cause ?? problem}`));
  await sleep(1000);
}
