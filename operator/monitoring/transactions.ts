/** Alerts about transactions that nobody decides. Only masters report them. */
import { type AlertRule, THRESHOLD } from './rule.ts';

const TOPIC = 'namespace, gantry_cluster, topic';
const GUIDE = '[Transactions](../guides/operating.md#transactions)';

export const transactionAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryTransactionUndecided',
    severity: 'warning',
    expr: `max by (${TOPIC}) (gantry_transaction_oldest_open_seconds{${selector}}) > ${THRESHOLD}`,
    for: '0m',
    threshold: { value: 1800, unit: 'seconds', of: 'the age of the oldest open transaction' },
    summary:
      'A transaction in {{ $labels.topic }} has been open for {{ $value | humanizeDuration }}.',
    description:
      'Its producer is away, or does not decide. Consumers do not get the message until it is committed.',
    action: `\`gantry admin transaction list\` shows its producer group, and how often the broker has asked. Start a producer of that group, or read the log of its checker. If none will decide, see ${GUIDE}.`,
  },
  {
    alert: 'GantryTransactionsGivenUp',
    severity: 'warning',
    expr: `sum by (${TOPIC}) (gantry_transactions_given_up{${selector}}) > 0`,
    for: '0m',
    summary: 'Given-up transactions wait in {{ $labels.topic }}: {{ $value }}.',
    description:
      'Their producers kept answering "unknown". Unless somebody decides them, they are dropped after 30 days.',
    action: `\`gantry admin transaction list --given-up\` shows them. Have the producers asked again, or decide them yourself: see ${GUIDE}.`,
  },
];
