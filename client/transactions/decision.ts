/** The outcome of a transaction, and how it is sent to the broker (END_TRANSACTION). */

import { RemoteRefusal } from '../../network/remoting/mod.ts';
import {
  brokerRequests,
  Failure,
  parseOffsetMessageId,
  responseCodes,
  SYS_FLAG,
} from '../../protocol/mod.ts';
import { NetworkError, sleep } from '../../runtime/mod.ts';
import type { Placement } from '../messages/message.ts';
import type { Sender } from '../producer/sender.ts';
import type { Session } from '../session/session.ts';
import { unlessRefused } from '../session/unless-refused.ts';

/** `unknown` leaves the transaction open: the broker asks a checker later. */
export type Decision = 'commit' | 'rollback' | 'unknown';

type Ending = Exclude<Decision, 'unknown'>;

export const decisionCodes: Readonly<Record<Decision, number>> = {
  unknown: 0,
  commit: SYS_FLAG.transactionCommit,
  rollback: SYS_FLAG.transactionRollback,
};

const PAUSE_MS = 200;

/** The codes after which to retry: the broker is busy, or is no longer the master. */
const retriable: ReadonlySet<number> = new Set([
  responseCodes.SYSTEM_BUSY,
  responseCodes.SERVICE_NOT_AVAILABLE,
  responseCodes.SLAVE_NOT_AVAILABLE,
  responseCodes.GO_AWAY,
]);

export interface DecisionParts {
  readonly session: Session;
  readonly sender: Sender;
  readonly group: string;
}

/** Validates the result of an application's function, which may be untyped JavaScript. */
export function requireDecision(value: unknown): Decision {
  if (value === 'commit' || value === 'rollback' || value === 'unknown') return value;
  const shown = typeof value === 'string' ? `"${value}"` : `of type ${typeof value}`;
  throw new Failure(
    'InvalidParameter',
    `Cannot end the transaction: the decision is ${shown}, expected "commit", "rollback" or "unknown"`,
  );
}

/**
 * Sends the decision to the current master of the half message, and waits for the answer. Retries until
 * the send timeout has passed. Resolves with the last error if no broker has confirmed the decision.
 */
export async function sendDecision(
  { session, sender, group }: DecisionParts,
  half: Placement,
  ending: Ending,
): Promise<Error | undefined> {
  const { clock } = session.runtime;
  const { queue, messageId } = half;
  const header = {
    topic: queue.topic,
    producerGroup: group,
    tranStateTableOffset: half.queueOffset,
    commitLogOffset: parseOffsetMessageId(half.offsetMessageId).logOffset,
    commitOrRollback: decisionCodes[ending],
    fromTransactionCheck: false,
    msgId: messageId,
    transactionId: half.transactionId ?? messageId,
    bname: queue.brokerName,
  };
  const endMs = sender.time.monotonicMs() + sender.timeoutMs;
  for (;;) {
    try {
      const address = await sender.requireMasterOf(queue);
      const timeoutMs = Math.max(1, endMs - sender.time.monotonicMs());
      const request = { header, timeoutMs, what: `end transaction ${messageId}` };
      await session.remoting.request(address, brokerRequests.END_TRANSACTION, request);
      return undefined;
    } catch (error) {
      if (!isCallError(error)) throw error;
      const mayPass = error instanceof NetworkError || retriable.has(error.code);
      if (!mayPass || sender.time.monotonicMs() + PAUSE_MS >= endMs) return error;
      void unlessRefused(session.routes.refresh(queue.topic));
      await sleep(clock, PAUSE_MS);
    }
  }
}

function isCallError(error: unknown): error is NetworkError | RemoteRefusal | Failure {
  return [NetworkError, RemoteRefusal, Failure].some((kind) => error instanceof kind);
}
