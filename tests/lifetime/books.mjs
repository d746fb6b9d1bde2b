// What the journal alone says about each payment, by its amount.

// A payment is "due" if it must have taken effect. It is "open" if it had no response, or one above the height that a restore announced.
// In that case it can have survived only below that height, which is "keptUpTo": the response may have been that of a retry.
export function keepBooks(journal) {
  const payments = new Map();
  const problems = [];
  for (const entry of journal) {
    const payment = payments.get(entry.cents);
    if (entry.kind === 'sent') {
      payments.set(entry.cents, { cents: entry.cents, key: entry.key, payer: entry.payer, payee: entry.payee, isDue: false });
    } else if (entry.kind === 'acknowledged') {
      if (payment.isDue && payment.id !== entry.id)
        problems.push(`${payment.key} was acknowledged as ${payment.id} and as ${entry.id}`);
      if (!payment.isDue)
        Object.assign(payment, { isDue: true, id: entry.id, height: entry.height, keptUpTo: undefined });
    } else if (entry.kind === 'refused') {
      problems.push(`${payment.key} was refused with status ${entry.status}: ${entry.text}`);
    } else if (entry.kind === 'restored') {
      for (const later of [...payments.values()].filter(one => one.isDue && one.height > entry.height))
        Object.assign(later, { isDue: false, keptUpTo: entry.height });
    }
  }
  return { payments, problems };
}

// What the counterparty owes the company after these payments.
export const debtOf = (payments, company, counterparty) => payments.reduce((sum, { payer, payee, cents }) =>
  sum + (payer === counterparty && payee === company ? cents : payer === company && payee === counterparty ? -cents : 0), 0);
