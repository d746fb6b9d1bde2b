// Runs scenarios on the chain that tests/network.sh has founded in the current folder. --check only validates the arguments.
import { existsSync, readFileSync } from 'node:fs';
import { checkBooks, requireAgreement } from './checks.mjs';
import { large, Load, small } from './load.mjs';
import { log } from './log.mjs';
import { forAll, members, sites } from './member.mjs';
import { fullPlan, scenarios, shortPlan } from './scenarios.mjs';
import { createInternet } from './site.mjs';
import { now } from './time.mjs';

const describe = name => `${name}:${Object.entries(scenarios.get(name)[1]).map(pair => pair.join('='))}`;
const print = line => console.log(`${now().toFixed().padStart(5)} s  ${line}`);

function parse(title) {
  const [name, ...assignments] = title.split(/[:,]/);
  if (!scenarios.has(name))
    throw new Error(`'${name}' is not a scenario. The scenarios are: ${[...scenarios.keys()].join(' ')}`);
  const [run, { ...parameters }] = scenarios.get(name);
  for (const [key, value] of assignments.map(assignment => assignment.split('='))) {
    if (!Object.hasOwn(parameters, key) || !/^\d+(\.\d+)?$/.test(value))
      throw new Error(`'${title}' has an invalid parameter. The defaults are ${describe(name)}`);
    parameters[key] = Number(value);
  }
  return { title, run: () => run(parameters) };
}

const planOf = words => (words.length ? words : fullPlan).flatMap(word => word === '--short' ? shortPlan : word).map(parse);

async function startConsortium() {
  if (!process.env.HAS_OWN_NETWORK)
    throw new Error("run tests/network.sh, which keeps the test away from this machine's network");
  createInternet();
  sites.forEach(site => site.create(sites));
  await forAll(member => member.start());
  await requireAgreement();
  // Otherwise the first scenario would measure the JIT compiler.
  for (const bytes of [large, ...Array(10).fill(small)]) {
    if (!await new Load(bytes).burst(8).finish(60))
      throw new Error(`commands of ${bytes} bytes fail on a good network`);
  }
  print('four members are healthy');
}

async function runPlan(plan) {
  await startConsortium();
  const missed = [];
  for (const { title, run } of plan) {
    log('scenarios', `${title} starts`);
    const figures = await run();
    log('scenarios', `${title} ends`);
    const isMet = figures.every(figure => figure.isMet);
    print(`${isMet ? 'ok    ' : 'MISSED'}  ${title}: ${figures.map(figure => figure.text).join(', ')}`);
    if (!isMet)
      missed.push(title);
    await forAll(member => member.site.reset());
    await requireAgreement();
  }
  print(`all states agree, and have each of the ${await checkBooks()} acknowledged commands once`);
  if (missed.length)
    throw new Error(`targets were missed in ${missed.join(' ')}`);
}

function printLogs() {
  for (const file of members.map(member => `logs/${member.name}.log`).filter(existsSync))
    console.error([file, ...readFileSync(file, 'utf8').split('\n').slice(-5).map(line => line.slice(0, 300))].join('\n'));
}

const words = process.argv.slice(2);
try {
  if (words[0] === '--list')
    console.log([...scenarios.keys()].map(describe).join('\n'));
  else if (words[0] === '--check')
    planOf(words.slice(1));
  else
    await runPlan(planOf(words));
} catch (error) {
  if (!process.env.WORK)
    printLogs();
  console.error(`failed: ${error.message}`);
  process.exitCode = 1;
}
members.forEach(member => member.kill());
process.exit();
