// Changes to the evidence of a good run, each of which its check must notice. They are listed in the order of the checks.
import { keepBooks } from './books.mjs';
import { noticeMilliseconds } from './checks.mjs';

const lastOf = (journal, kind) => journal.findLast(entry => entry.kind === kind);

export const forgeries = [
  {
    'an acknowledged payment is lost': ({ state, journal }) =>
      state.payments = state.payments.filter(payment => payment.cents !== lastOf(journal, 'acknowledged').cents),
    'a payment runs twice': ({ state }) => state.payments.push({ ...state.payments[0], id: 'another' }),
    'a retry gets another response': ({ journal }) => journal.push({ ...lastOf(journal, 'acknowledged'), id: 'another' }),
    'a payment appears that nobody sent': ({ state }) => state.payments.push({ ...state.payments[0], cents: -1 }),
    'a payment survives a restore that gave it up': ({ journal }) => journal.push({ kind: 'restored', height: 1 }),
    'a restore loses more than it announced': ({ journal, state }) => {
      const { cents, height } = [...keepBooks(journal).payments.values()].findLast(payment => payment.isDue);
      journal.push({ kind: 'restored', height });
      state.payments = state.payments.filter(payment => payment.cents !== cents);
    },
  },
  {
    'a balance is wrong': ({ state }) => state.positions[0].cents++,
    'a replica differs': ({ replicas }) => replicas.alpha[0].cents++,
    'the subscriber misses a payment': ({ copies }) => copies.alpha.payments.pop(),
    'the subscriber gets a change twice': ({ copies }) => copies.alpha.numbers.push(copies.alpha.numbers.at(-1)),
    'the audit misses the first payment': ({ audit }) => audit.shift(),
    'the audit counts a retry': ({ audit }) => audit.push(audit[0]),
  },
  {
    'the replica has no state': ({ replicas }) => replicas.sleeper = [],
    'the client is still in the first year': ({ copies }) => copies.sleeper.payments.length = 1,
  },
  {
    'status overlooks a restore': ({ journal }) =>
      journal.push({ kind: 'halted', at: 1 }, { kind: 'status', from: 2, at: 3, verdict: 'Degraded' }, { kind: 'resuming', at: 4 }),
    'status overlooks a stall': ({ journal }) => {
      const last = lastOf(journal, 'acknowledged');
      const from = last.at + noticeMilliseconds;
      journal.push({ kind: 'status', from, at: from + 1, verdict: 'Healthy' }, { ...last, at: from + 2 });
    },
  },
];
