// Each check takes the evidence, and yields its problems.
import { createHash } from 'node:crypto';
import { debtOf, keepBooks } from './books.mjs';

// A replica reports a halt once commands have waited for 30 s. The rest allows for a busy machine.
export const noticeMilliseconds = 60_000;

const requestIdOf = key => createHash('sha256').update(key).digest('hex').slice(0, 32);
const entriesOf = (journal, kind) => journal.filter(entry => entry.kind === kind);

// The payments that took effect: all that are due, and those open ones that the state has.
function settled({ journal, state }) {
  const inState = new Set(state.payments.map(payment => payment.cents));
  return [...keepBooks(journal).payments.values()].filter(payment => payment.isDue || inState.has(payment.cents));
}

function* comparePayments(source, found, expected) {
  const left = new Map(expected.map(payment => [payment.cents, payment]));
  for (const { cents, payer, payee, id, requestId } of found) {
    const booked = left.get(cents);
    left.delete(cents);
    if (!booked)
      yield `${source} has a payment of ${cents} cents twice, or one that the books lack`;
    else if (booked.payer !== payer || booked.payee !== payee || (id && booked.id && id !== booked.id) || (requestId && requestId !== requestIdOf(booked.key)))
      yield `${source} has another payment than ${booked.key}`;
  }
  for (const { key } of left.values())
    yield `${source} lacks ${key}`;
}

// A subscriber sees only the positions of its own company, so one of the two sides is enough.
function* comparePositions(source, positions, payments) {
  for (const { company, counterparty, cents } of positions) {
    if (cents !== debtOf(payments, company, counterparty))
      yield `${source} has a debt of ${cents} cents, and the books ${debtOf(payments, company, counterparty)}`;
  }
  const pairOf = (...parties) => parties.sort().join();
  const pairs = new Set(positions.map(row => pairOf(row.company, row.counterparty)));
  if (!payments.every(payment => pairs.has(pairOf(payment.payer, payment.payee))))
    yield `${source} lacks a position`;
}

function* compareCopy(source, copy, evidence) {
  const payments = settled(evidence);
  yield* comparePayments(source, copy.payments, payments);
  yield* comparePositions(source, copy.positions, payments);
  if (copy.numbers.some((number, i) => number !== i + 1))
    yield `${source} did not get each change once and in order`;
  if (copy.resets > entriesOf(evidence.journal, 'restored').length)
    yield `${source} had to start again without a restore`;
}

export const checks = {
  *'every acknowledged payment took effect exactly once'(evidence) {
    const { payments, problems } = keepBooks(evidence.journal);
    yield* problems;
    yield* comparePayments('the state', evidence.state.payments, settled(evidence));
    for (const { cents, height } of evidence.audit.filter(run => run.height > payments.get(run.cents)?.keptUpTo))
      yield `${payments.get(cents).key} was given up by a restore, and came back at height ${height}`;
  },

  *'the state, the subscriber and the audit agree with the books'(evidence) {
    const payments = settled(evidence);
    yield* comparePositions('the state', evidence.state.positions, payments);
    for (const [owner, positions] of Object.entries(evidence.replicas).filter(([owner]) => owner !== 'sleeper'))
      yield* comparePositions(`the replica of ${owner}`, positions, payments);
    yield* compareCopy('the subscriber', evidence.copies.alpha, evidence);
    yield* comparePayments('the audit', evidence.audit, payments);
  },

  *'a client and a replica of the first year have returned'(evidence) {
    yield* comparePositions('the replica', evidence.replicas.sleeper, settled(evidence));
    yield* compareCopy('the client', evidence.copies.sleeper, evidence);
    if (evidence.copies.sleeper.resets > 0)
      yield 'the client could not continue at its position';
  },

  *'whenever the chain was halted, status said so'({ journal }) {
    const askedIn = (from, to) => entriesOf(journal, 'status').filter(status => status.from >= from && status.at <= to);
    const outages = entriesOf(journal, 'halted').map((halted, i) => [halted.at, entriesOf(journal, 'resuming')[i].at]);
    const payments = entriesOf(journal, 'acknowledged');
    const stalls = payments.slice(1).map((next, i) => [payments[i].at + noticeMilliseconds, next.at])
      .filter(([from, to]) => from < to && !outages.some(([begin, end]) => begin < to && end > from - noticeMilliseconds));
    for (const { verdict, at } of [...outages, ...stalls].flatMap(period => askedIn(...period))) {
      // The verdict is Unknown if too few replicas answer, and none of them reports a problem yet.
      if (verdict !== 'Halted' && verdict !== 'Unknown')
        yield `status said '${verdict}' at ${new Date(at).toISOString()}`;
    }
    if (outages.some(period => askedIn(...period).length === 0))
      yield 'status was not asked during a halt';
  },
};
