/** Holds back the answer to a POP request until its change is as safe as a sent message. */
import { Failure } from '../../protocol/mod.ts';
import type { PopParts } from './parts.ts';
import type { ServedSession } from './session.ts';

/**
 * If the disk or a slave is late, an answer with a receipt handle is still sent, so that consumers
 * can continue. Not in a group with elections: there, late replicas may mean that another broker
 * has become the master.
 */
export function whenSafe<T>(
  { hasElections, store }: PopParts,
  { journal }: ServedSession,
  kind: 'handle' | 'ack',
  answer: T,
): Promise<T> {
  const { appendedEnd } = store;
  return journal.saved().then((result) => {
    if (result === 'stored') return answer;
    if (result === 'lost' || hasElections) {
      throw new Failure(
        'ServiceNotAvailable',
        'Cannot store the change safely: ask the master again',
      );
    }
    if (kind === 'handle') return answer;
    throw store.flushedEnd > appendedEnd
      ? new Failure('FlushSlaveTimeout', 'The acknowledgement is stored, but no slave has it yet')
      : new Failure('FlushDiskTimeout', 'The acknowledgement is stored, but not on disk yet');
  });
}
