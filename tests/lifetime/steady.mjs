// Writes the samples of a steady run as CSV, and says whether each column is flat after the retention periods.
//
//     node steady.mjs BOOKS CSV
import { writeFileSync } from 'node:fs';
import { readLines } from './files.mjs';

const [books, csv] = process.argv.slice(2);
const day = 86_400;
const minSamples = 12;

// How much the mean of the last third may exceed that of the first, as a factor and an amount. Latency is the noisiest.
const tolerances = { memory_mib: [1.1, 0], data_mib: [1.1, 0], files: [1.05, 2], p99_ms: [1.25, 0] };

const samples = readLines(`${books}/samples`);
// Payments that were in flight while the clock leapt have no latency.
const payments = readLines(`${books}/journal`).filter(entry => entry.latency !== undefined);

function p99Before({ at }) {
  const latencies = payments.filter(one => one.at <= at && one.at > at - 60_000).map(one => one.latency).sort((a, b) => a - b);
  return latencies[Math.floor(latencies.length * 0.99)] ?? NaN;
}

const ofReplicas = (sample, key, column) => Object.entries(sample.replicas).map(([owner, used]) => [`${owner} ${column}`, used[key]]);
const rows = samples.map(sample => Object.fromEntries([
  ['minute', (sample.at - samples[0].at) / 60_000],
  // Stored responses last for a day, and the change feed keeps 64 MiB.
  ['after_retention', Number(sample.clock > day && sample.feedStatus === '410')],
  ...ofReplicas(sample, 'memory', 'memory_mib'),
  ...ofReplicas(sample, 'data', 'data_mib'),
  ...ofReplicas(sample, 'files', 'files'),
  ['payments p99_ms', p99Before(sample)],
]));
const columns = Object.keys(rows[0]);
writeFileSync(csv, [columns, ...rows.map(row => Object.values(row).map(value => +value.toFixed(2)))].join('\n') + '\n');

const first = rows.findIndex(row => row.after_retention);
const isLongEnough = first >= 0 && rows.length - first >= minSamples;
const judged = isLongEnough ? rows.slice(first) : rows;
const third = Math.ceil(judged.length / 3);
const mean = (part, column) => part.reduce((sum, row) => sum + row[column], 0) / part.length;
const rising = columns.slice(2).filter(column => {
  const [before, after] = [mean(judged.slice(0, third), column), mean(judged.slice(-third), column)];
  const [factor, amount] = tolerances[column.split(' ')[1]];
  const isFlat = after <= before * factor + amount;
  console.log(`${column.padEnd(20)}${before.toFixed(1).padStart(9)} ->${after.toFixed(1).padStart(9)}  ${isFlat ? 'flat' : 'rising'}`);
  return !isFlat;
});
console.log(!isLongEnough ? 'no verdict: the run ended before the retention periods had passed'
  : rising.length > 0 ? `failed: still rising after minute ${judged[0].minute.toFixed()}: ${rising.join(', ')}`
  : `passed: everything is flat after minute ${judged[0].minute.toFixed()}`);
process.exitCode = isLongEnough && rising.length === 0 ? 0 : 1;
