/** A stored message, for the samples of several targets. */
import { encodeRecord, parseIp, type StoredMessage } from '../../protocol/mod.ts';

export function sampleRecord(changes: Partial<StoredMessage> = {}): Buffer {
  const host = { address: parseIp('192.0.2.1'), port: 10_911 };
  return encodeRecord({
    topic: 'Orders',
    queueId: 0,
    queueOffset: 0,
    logOffset: 0,
    flag: 0,
    sysFlag: 0,
    bornTimestamp: 1_700_000_000_000,
    bornHost: host,
    storeTimestamp: 1_700_000_000_000,
    storeHost: host,
    reconsumeTimes: 0,
    preparedTransactionOffset: 0,
    body: Buffer.from('body'),
    properties: Buffer.from('TAGS\u0001a\u0002KEYS\u0001b c\u0002'),
    ...changes,
  });
}
