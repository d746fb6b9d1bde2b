// What must hold after every scenario, once the network is repaired.
import { books, Load, small } from './load.mjs';
import { forAll, members } from './member.mjs';
import { within } from './time.mjs';

// Sends commands first, because a replica that has installed a snapshot shows its state only after the next one.
async function haveSameState(chosen) {
  return await new Load(small).burst(chosen.length, chosen).finish(30) && await within(2, async () => {
    const states = await forAll(member => member.executed(), chosen);
    return states.every(state => state && state.digest === states[0].digest);
  });
}

export const agreeWithin = (seconds, chosen = members) => within(seconds, () => haveSameState(chosen));

export async function requireAgreement() {
  if (await agreeWithin(90) && await within(60, async () => (await forAll(member => member.isHealthy())).every(Boolean)))
    return;
  const states = await forAll(async member => `${member.name}: ${await member.health()}, ${JSON.stringify(await member.executed())}`);
  throw new Error(`on a good network, the members are not all healthy with the same state:\n${states.join('\n')}`);
}

// Returns the number of acknowledged commands.
export async function checkBooks() {
  const count = 2000;
  for (let first = 0; first < books.length; first += count) {
    const response = await members[0].call(`/numbers?first=${first}&count=${count}`);
    if (response.status !== 200)
      throw new Error(`the numbers cannot be read: ${JSON.stringify(response)}`);
    const lost = books.slice(first, first + count).find((request, i) => request.number && request.number !== Number(response.body[i]));
    if (lost)
      throw new Error(`document ${lost.document} was acknowledged as ${lost.number}, but the chain has ${response.body[lost.document - first]}`);
  }
  const { duplicates } = await members[0].executed();
  if (duplicates > 0)
    throw new Error(`${duplicates} commands ran twice`);
  return books.filter(request => request.number).length;
}
