// Runs the checks on the folder "books", and shows that each of them can fail.
//
//     node verdict.mjs FOLDER
import { keepBooks } from './books.mjs';
import { checks } from './checks.mjs';
import { readEvidence } from './evidence.mjs';
import { forgeries } from './forgeries.mjs';

const evidence = readEvidence(process.argv[2]);
const payments = [...keepBooks(evidence.journal).payments.values()];
const count = condition => payments.filter(condition).length;
console.log(`${count(one => one.isDue)} payments were acknowledged, ${count(one => one.keptUpTo !== undefined)} more above a restore, `
  + `and ${count(one => !one.id)} had no response`);

for (const [i, [name, check]] of Object.entries(checks).entries()) {
  const problems = [...check(evidence)];
  for (const [forgery, forge] of problems.length === 0 ? Object.entries(forgeries[i]) : []) {
    const forged = structuredClone(evidence);
    forge(forged);
    if (check(forged).next().done)
      problems.push(`the check does not notice that ${forgery}`);
  }
  if (problems.length === 0) {
    console.log(`ok: ${name}; the check fails for each of ${Object.keys(forgeries[i]).length} forgeries`);
  } else {
    console.log(`FAILED: ${name}, with ${problems.length} problems:\n  ${problems.slice(0, 10).join('\n  ')}`);
    process.exitCode = 1;
  }
}
