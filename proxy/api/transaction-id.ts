/**
 * A transaction id says where the half message is stored: `QUEUE_OFFSET:LOG_OFFSET:BROKER`. So any
 * proxy can end the transaction at any time, and no proxy has to remember the transaction.
 */
import { quoted, StatusError } from './status.ts';

export interface HalfMessage {
  readonly brokerName: string;
  readonly queueOffset: number;
  readonly logOffset: number;
}

export function formatTransactionId({ brokerName, queueOffset, logOffset }: HalfMessage): string {
  return `${queueOffset}:${logOffset}:${brokerName}`;
}

export function parseTransactionId(id: string): HalfMessage {
  const [, queueOffset, logOffset, brokerName] =
    /^(\d{1,16}):(\d{1,16}):(.{1,255})$/.exec(id) ?? [];
  if (brokerName === undefined) {
    throw new StatusError(
      'INVALID_TRANSACTION_ID',
      `Cannot end the transaction ${quoted(id)}: expected the transaction id that the send returned`,
    );
  }
  return { brokerName, queueOffset: Number(queueOffset), logOffset: Number(logOffset) };
}
