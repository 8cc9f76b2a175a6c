/** The options about transactions. */
import { flag, integer } from '../../../runtime/config/mod.ts';

const INT_MAX = 2 ** 31 - 1;

export const transacting = {
  rejectTransactionMessage: flag({
    fallback: false,
    live: true,
    doc: 'Whether messages of transactions are refused.',
  }),
  transactionTimeOut: integer({
    java: 'long',
    fallback: 6000,
    min: 1,
    max: INT_MAX,
    live: true,
    doc: 'Milliseconds that a transaction may be open before its producer is asked how it ended.',
  }),
  transactionCheckInterval: integer({
    java: 'long',
    fallback: 30_000,
    min: 1,
    max: INT_MAX,
    live: true,
    doc: 'Milliseconds between two questions about the same transaction. After four questions, the pause grows to ten times as much. A producer that connects is asked at once.',
  }),
  transactionCheckMax: integer({
    fallback: 15,
    min: 0,
    max: INT_MAX,
    live: true,
    doc: 'How often producers may answer "unknown" before the broker gives up asking. It keeps the transaction for 30 days, and a commit still delivers it.',
  }),
} as const;
