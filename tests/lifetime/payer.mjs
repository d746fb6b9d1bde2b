// Pays through the API of each company in WORK/companies until SIGTERM, and notes each payment and each response in the journal.
//
//     node payer.mjs WORK [--lanes N] [--delete]
import { appendFileSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { readJson, request } from './files.mjs';

const { values: options, positionals: [work] } = parseArgs({
  options: { lanes: { type: 'string', default: '1' }, delete: { type: 'boolean' } },
  allowPositionals: true,
});
const interval = 3000;
const companies = new Map();
let lastCents = 0;
let isStopping = false;

const fileOf = name => `${work}/companies/${name}`;
const anyOf = list => list[Math.floor(Math.random() * list.length)];
const note = (kind, members) => appendFileSync(`${work}/books/journal`, `${JSON.stringify({ kind, at: Date.now(), ...members })}\n`);

// A request identifier lasts for a day, so a payment may be sent again only while the clock has not leapt.
const era = () => existsSync(`${work}/leaping`) ? NaN : readFileSync(`${work}/clock`, 'utf8');

async function attempt(name, method, path, key, body) {
  try {
    const headers = { 'idempotency-key': key, 'content-type': 'application/json' };
    const response = await request(fileOf(name), path, { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(60_000) });
    return { status: response.status, text: await response.text() };
  } catch (problem) {
    return { text: `${problem.cause ?? problem}` };
  }
}

// Returns the response, or null if the payment may have run or not.
async function send(name, payment, ...call) {
  do {
    const { status, text } = await attempt(name, ...call);
    if (status === 200)
      return JSON.parse(text);
    console.log(`${new Date().toISOString()} ${name}, ${payment.key}: ${status ?? ''} ${text}`);
    // A new machine has a new token.
    if (status < 500 && status !== 401) {
      note('refused', { cents: payment.cents, status, text });
      return null;
    }
    await sleep(500);
  } while (payment.era === era() && existsSync(fileOf(name)));
  return null;
}

function newPayment(name) {
  const payee = name === 'alpha' ? anyOf([...companies.keys()].filter(other => other !== name)) : 'alpha';
  const payment = { cents: ++lastCents, key: `payment-${lastCents}`, payer: companies.get(name), payee: companies.get(payee) };
  note('sent', payment);
  return { ...payment, era: era() };
}

// The interval is long, to leave CPU time for starting nodes. A script that waits for payments cuts it short by touching a file.
async function pauseSince(started) {
  const isAwaited = () => statSync(`${work}/awaiting`, { throwIfNoEntry: false })?.mtimeMs > started;
  while (Date.now() < started + interval && (options.delete || !isAwaited()))
    await sleep(100);
}

async function runLane(name) {
  let recent = [];
  await sleep(Math.random() * interval);
  while (!isStopping && existsSync(fileOf(name))) {
    const started = Date.now();
    // Some payments are sent again long after their response, by then perhaps with another key or to another machine.
    recent = recent.filter(payment => payment.era === era()).slice(-100);
    const isRepeat = recent.length > 0 && !options.delete && Math.random() < 0.2;
    const payment = isRepeat ? anyOf(recent) : newPayment(name);
    const { cents, key, payee } = payment;
    const response = await send(name, payment, 'POST', '/payments', key, { payee, cents });
    if (response) {
      const latency = payment.era === era() ? Date.now() - started : undefined;
      note('acknowledged', { by: name, cents, id: response.answer.id, height: response.receipt.height, latency });
      writeFileSync(`${work}/books/last-payment`, '');
      if (!isRepeat)
        recent.push(payment);
      if (options.delete)
        await send(name, payment, 'DELETE', `/payments/${response.answer.id}`, `delete-${key}`);
    }
    await pauseSince(started);
  }
}

process.on('SIGTERM', () => isStopping = true);
while (!isStopping) {
  for (const name of readdirSync(`${work}/companies`).filter(name => !companies.has(name))) {
    companies.set(name, readJson(fileOf(name)).id);
    for (let lane = 0; lane < options.lanes; lane++)
      runLane(name);
  }
  await sleep(500);
}
