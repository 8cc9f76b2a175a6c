/**
 * The body of a pull's answer: messages in the format of the log.
 *
 * Long ranges of the log are lent to the connection and sent without a copy. Ranges are short if
 * messages of other queues lie in between. A few short ranges are copied directly after the header.
 * Many short ranges are copied into a buffer of the store.
 */
import type { ServerConnection } from '../../../network/remoting/mod.ts';
import type { DeliveryStore, QueueRead } from '../../../store/mod.ts';
import { PULL_HEADER_BYTES_MAX } from './pull-answer.ts';

export type PutHeader = (output: Buffer, at: number) => number;

/**
 * Sends a header and the messages. Returns false if the log does not contain the expected records.
 * Throws `DiskError` if the log cannot be read. In both cases nothing is sent.
 */
export function sendMessages(
  connection: ServerConnection,
  read: QueueRead,
  store: DeliveryStore,
  putHeader: PutHeader,
): boolean {
  if (read.transfer === 'copy') {
    const at = connection.reserve(PULL_HEADER_BYTES_MAX + read.bytes);
    const start = putHeader(connection.output, at);
    if (!store.copy(read, connection.output, start)) return false;
    connection.outputEnd = start + read.bytes;
    return true;
  }
  const lent = store.lend(read);
  if (lent === undefined) return false;
  const at = connection.reserve(PULL_HEADER_BYTES_MAX);
  connection.outputEnd = putHeader(connection.output, at);
  connection.lend(lent.buffers, () => lent.giveBack());
  return true;
}
