// Each scenario starts with four healthy members on an unlimited network. It returns its figures, of which some have a target.
import { agreeWithin } from './checks.mjs';
import { large, Load, small } from './load.mjs';
import { countTraffic, watch } from './measures.mjs';
import { forAll, members, sites } from './member.mjs';
import { subscribe } from './subscriber.mjs';
import { now, sleep, within } from './time.mjs';

// The member whose network differs. It runs the tested checkout also in a mixed chain.
const [, , delta, gamma] = members;
const others = members.filter(member => member !== delta);

const show = (value, unit) => Number.isFinite(value) ? `${Number(value.toFixed(value < 100 ? 2 : 0))}${unit}` : 'unbounded';
const figure = (name, value, unit = '') => ({ text: `${name} ${show(value, unit)}`, isMet: true });
const atMost = (name, value, max, unit = '') => ({ text: `${name} ${show(value, unit)} (at most ${show(max, '')})`, isMet: value <= max });
const atLeast = (name, value, min) => ({ text: `${name} ${show(value, '')} (at least ${min})`, isMet: value >= min });
const bytesPerSecond = mbit => mbit * 125_000;
const limitAll = mbit => sites.forEach(site => site.limit(mbit));
const steadyLoad = senders => new Load(small).closedLoop({ pause: 0.2, senders });

// Every member sends its share of the commands at once.
async function commitBurst(kB, target) {
  const load = new Load(large).burst(Math.ceil(kB * 1000 / large));
  await load.finish(target + 20);
  return atMost(`${load.acknowledged} of ${load.requests.length} commands of 60 kB, time`, load.maxLatency, target, ' s');
}

async function agreement(target) {
  const start = now();
  return atMost('time until all agree', await agreeWithin(target + 10) ? now() - start : Infinity, target, ' s');
}

async function whileStopped(chosen, action) {
  await forAll(member => member.stop(), chosen);
  await action();
  await forAll(member => member.start(), chosen);
}

async function burst({ mbit, kB, target }) {
  limitAll(mbit);
  const traffic = await countTraffic();
  return [await commitBurst(kB, target), figure('bytes per committed byte', (await traffic()).replicas)];
}

// Four uplinks can carry 4/3 of one link's speed in commands, because each command must reach three other sites.
// A burst on the unlimited network comes first, so that the members expect too much of their links.
async function overload({ mbit, seconds, bytes, factor, maxInFlight, earlierMB, target }) {
  await new Load(large).burst(Math.ceil(earlierMB * 1e6 / large)).finish(30);
  limitAll(mbit);
  const traffic = await countTraffic();
  const load = new Load(bytes).openLoop({ perSecond: factor * bytesPerSecond(mbit) * 4 / 3 / bytes, maxInFlight });
  await watch(10);
  const before = load.acknowledged;
  const chain = await watch(seconds - 10);
  await load.finish(0);
  const sent = await traffic();
  return [
    atMost('longest pause', chain.maxPause, target, ' s'),
    figure('committed', chain.bytesPerSecond / 1000, ' kB/s'),
    figure('goodput', (load.acknowledged - before) * bytes / (seconds - 10) / 1000, ' kB/s'),
    figure(`of ${load.requests.length} requests, rejected or timed out`, load.failures),
    figure('bytes per committed byte', sent.replicas),
    figure('from clients another', sent.clients),
  ];
}

async function traffic({ mbit, seconds, callers, target }) {
  limitAll(mbit);
  const count = await countTraffic();
  const load = new Load(large).closedLoop({ callers });
  const chain = await watch(seconds);
  await load.finish(30);
  const sent = await count();
  return [
    atMost('bytes per committed byte', sent.replicas, target),
    figure('from clients another', sent.clients),
    figure('committed', chain.bytesPerSecond / 1000, ' kB/s'),
  ];
}

async function oneNarrow({ up, down, mbit, seconds, bytes, callers, target }) {
  const measure = () => watch(5).then(() => watch(seconds));
  limitAll(mbit);
  const load = new Load(bytes).closedLoop({ callers, senders: others });
  const before = await measure();
  delta.site.limit(up, down);
  const after = await measure();
  await load.finish(0);
  return [
    atLeast('throughput retained', after.bytesPerSecond / before.bytesPerSecond, target),
    figure('of', before.bytesPerSecond / 1000, ' kB/s'),
    figure('longest pause', after.maxPause, ' s'),
  ];
}

async function dropped({ firewalls, idle, target }) {
  const unsubscribe = await subscribe();
  await sleep(1);
  [delta, ...others].slice(0, firewalls).forEach(member => member.site.forgetConnections());
  await sleep(idle);
  const load = steadyLoad();
  await sleep(3);
  await load.finish(target + 10);
  return [atMost('slowest request', load.maxLatency, target, ' s'), atMost('slowest change', await unsubscribe(load, target), target, ' s')];
}

async function loss({ percent, ms, seconds, target }) {
  const unsubscribe = await subscribe();
  sites.forEach(site => site.degrade(ms, percent));
  const [load, documents] = [steadyLoad(), new Load(large).closedLoop({ pause: 5, senders: [delta] })];
  const chain = await watch(seconds);
  await Promise.all([load.finish(30), documents.finish(30)]);
  return [
    atMost('longest pause', chain.maxPause, target, ' s'),
    atMost(`slowest of ${load.requests.length} small requests`, load.maxLatency, 30, ' s'),
    atMost('of 60 kB', documents.maxLatency, 30, ' s'),
    atMost('slowest change', await unsubscribe(load, 30), 30, ' s'),
  ];
}

// Delta's own requests and subscriber may have to wait for the last cut to end.
async function cuts({ times, seconds, target }) {
  const unsubscribe = await subscribe();
  const load = steadyLoad();
  const chain = watch(times * (seconds + 5));
  for (let i = 0; i < times; i++) {
    delta.site.cut();
    await sleep(seconds);
    delta.site.reconnect();
    await sleep(5);
  }
  const { maxPause } = await chain;
  await load.finish(30);
  const bound = times * (seconds + 5) + 20;
  return [
    atMost('longest pause', maxPause, target, ' s'),
    atMost('slowest request', load.maxLatency, bound, ' s'),
    atMost('slowest change', await unsubscribe(load, 30), bound, ' s'),
  ];
}

// Two members, so that every quorum has one.
async function nat({ target }) {
  const hidden = [delta, gamma];
  await whileStopped(hidden, () => hidden.forEach(member => member.site.startNat({ hidesCallers: member === delta })));
  const figures = [await agreement(30), await commitBurst(1000, target)];
  figures.push(atLeast('healthy members', (await forAll(member => within(10, () => member.isHealthy()))).filter(Boolean).length, 4));
  await whileStopped(hidden, () => hidden.forEach(member => member.site.stopNat()));
  return figures;
}

async function mtu({ bytes, icmp, probing, target }) {
  for (const site of sites) {
    site.setMtu(bytes);
    if (!icmp)
      site.blockIcmp();
    if (probing)
      site.probeMtu();
  }
  return [await commitBurst(1000, target), await agreement(10)];
}

// Delta can dial everybody, but some cannot dial delta. Replicas send only on connections that they have dialed, so with more than
// one of them, delta may drop out. Its requests must still work, and it must not claim to be healthy.
async function oneWay({ blocked, seconds, target }) {
  await whileStopped([delta], () => others.slice(0, blocked).forEach(member => delta.site.blockConnectionsFrom(member.site)));
  const load = steadyLoad();
  const chain = await watch(seconds);
  await load.finish(30);
  const health = await delta.health();
  const isHealthy = health.startsWith('Healthy');
  return [
    atMost('longest pause', chain.maxPause, target, ' s'),
    atMost(`slowest of ${load.requests.length} requests`, load.maxLatency, 20, ' s'),
    { text: `delta is ${health}`, isMet: isHealthy || blocked > 1 },
    ...isHealthy ? [await agreement(10)] : [],
  ];
}

// The target is a multiple of the time that the link needs for the missed commands.
async function catchUp({ mbit, kB, target }) {
  await whileStopped([delta], async () => {
    const count = Math.ceil(kB * 1000 / large);
    const missed = new Load(large).closedLoop({ callers: 4, senders: others, count });
    if (!await within(300, () => missed.acknowledged === count))
      throw new Error('three members do not commit');
    delta.site.limit(mbit);
  });
  const [start, bound] = [now(), target * kB * 1000 / bytesPerSecond(mbit)];
  const load = steadyLoad(others);
  const isLevel = await within(bound + 20, async () => Number((await gamma.executed()).count) <= (await delta.executed()).count);
  const time = isLevel ? now() - start : Infinity;
  await load.finish(30);
  return [atMost('time to catch up', time, bound, ' s'), atMost('slowest request of the others', load.maxLatency, 10, ' s')];
}

export const scenarios = new Map([
  ['burst', [burst, { mbit: 10, kB: 1000, target: 10 }]],
  ['overload', [overload, { mbit: 10, seconds: 60, bytes: large, factor: 2, maxInFlight: 256, earlierMB: 40, target: 5 }]],
  ['traffic', [traffic, { mbit: 10, seconds: 20, callers: 4, target: 8 }]],
  ['one-narrow', [oneNarrow, { up: 10, down: 10, mbit: 100, seconds: 20, bytes: large, callers: 8, target: 0.8 }]],
  ['dropped', [dropped, { firewalls: 1, idle: 0, target: 20 }]],
  ['loss', [loss, { percent: 2, ms: 40, seconds: 30, target: 10 }]],
  ['cuts', [cuts, { times: 5, seconds: 10, target: 5 }]],
  ['nat', [nat, { target: 10 }]],
  ['mtu', [mtu, { bytes: 1380, icmp: 1, probing: 0, target: 10 }]],
  ['one-way', [oneWay, { blocked: 1, seconds: 20, target: 5 }]],
  ['catch-up', [catchUp, { mbit: 5, kB: 10_000, target: 3 }]],
]);

// The MTU without ICMP comes first, before any connection has learned it.
export const fullPlan = [
  'burst', 'traffic', 'overload:mbit=5', 'overload', 'overload:mbit=100', 'one-narrow:down=100', 'one-narrow', 'dropped',
  'dropped:firewalls=4', 'loss', 'cuts', 'nat', 'mtu:icmp=0', 'mtu', 'one-way', 'one-way:blocked=3', 'catch-up',
];

// The times are generous, because CI shares its cores. The faults that these scenarios look for stop a chain for minutes.
export const shortPlan = ['burst:target=30', 'traffic:seconds=8', 'dropped:target=45', 'mtu:target=30', 'loss:seconds=15'];
