/** RESUME_CHECK_HALF_MESSAGE: restarts the checks of a half message, even if it was given up. */
import {
  type brokerRequests,
  type DecodedRecord,
  Failure,
  parseOffsetMessageId,
  UNDECIDED_TOPICS,
} from '../../../protocol/mod.ts';
import type { Handlers } from '../../../remoting/mod.ts';
import type { RecordStore } from '../../../store/mod.ts';
import type { BrokerRole } from '../../storing/role.ts';
import { findNamedMessage } from '../../storing/store-message.ts';
import type { Transactions } from './transactions.ts';

export interface ResumeParts {
  readonly store: RecordStore;
  readonly role: Pick<BrokerRole, 'isMaster'>;
  readonly transactions: Transactions;
}

export function resumeHandlers(
  parts: ResumeParts,
): Pick<Handlers<typeof brokerRequests>, 'RESUME_CHECK_HALF_MESSAGE'> {
  return {
    RESUME_CHECK_HALF_MESSAGE: async ({ header: { msgId = '' } }) => {
      if (!parts.role.isMaster) {
        throw new Failure('SlaveNotAvailable', `${refused(msgId)}: this broker is a slave`);
      }
      const message = requireHalf(parts.store, msgId);
      const { promise: isSafe, resolve } = Promise.withResolvers<boolean>();
      const result = parts.transactions.resume(message, resolve);
      if (result === 'conflict') {
        throw new Failure('IllegalOperation', `${refused(msgId)}: its transaction has ended`);
      }
      if (result === 'done' && (await isSafe)) return {};
      throw new Failure('SystemBusy', `${refused(msgId)}: it cannot be stored now`);
    },
  };
}

function requireHalf(store: RecordStore, msgId: string): DecodedRecord {
  const message = findNamedMessage(store, parseOffsetMessageId(msgId).logOffset);
  if (message !== undefined && UNDECIDED_TOPICS.includes(message.topic)) return message;
  throw new Failure('InternalError', `${refused(msgId)}: it is no message of a transaction`);
}

function refused(msgId: string): string {
  return `Cannot ask again for message ${msgId}`;
}
