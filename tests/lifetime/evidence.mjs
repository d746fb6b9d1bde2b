// Reads the folder "books": the journal, and the payments and positions according to the state, the subscribers and the audit.
import { readdirSync } from 'node:fs';
import { readJson, readLines } from './files.mjs';

const rowsOf = (rows, table) => rows.filter(row => row.table === table).map(({ row }) => row);

function readCopy(file) {
  const all = readLines(file);
  const changes = all.slice(all.findLastIndex(change => change.event === 'reset') + 1);
  const rows = changes.flatMap(change => change.rows ?? []);
  return {
    resets: all.filter(change => change.event === 'reset').length,
    numbers: changes.map(change => parseInt(change.position)),
    payments: rowsOf(rows, 'payments'),
    positions: [...new Map(rowsOf(rows, 'positions').map(row => [row.counterparty, row])).values()],
  };
}

export function readEvidence(folder) {
  const readAll = (prefix, read) => Object.fromEntries(
    readdirSync(folder).filter(file => file.startsWith(prefix)).map(file => [file.slice(prefix.length), read(`${folder}/${file}`)]));
  const state = readLines(`${folder}/state`);
  return {
    journal: readLines(`${folder}/journal`),
    state: { payments: rowsOf(state, 'payments'), positions: rowsOf(state, 'positions') },
    replicas: readAll('positions-', file => readJson(file).items.map(({ row }) => row)),
    copies: readAll('feed-', readCopy),
    audit: readLines(`${folder}/audit`).filter(line => line.name === 'Pay' && line.outcome === 'ok')
      .map(({ height, authority, requestId, command }) => ({ height, requestId, payer: authority, payee: command.payee, cents: command.cents })),
  };
}
