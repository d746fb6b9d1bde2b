import { appendFileSync } from 'node:fs';

// Has the time of day, like the members' logs.
export const log = (name, line) => appendFileSync(`logs/${name}.log`, `${new Date().toTimeString().slice(0, 8)} ${line}\n`);
