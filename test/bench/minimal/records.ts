/** A log like the one that the benchmark's sends leave: records of one size, the queues in turn. */
import { closeSync, fsyncSync, openSync, writeSync } from 'node:fs';
import { crc32, encodeRecord, formatProperties, RECORD, writeLong } from '../../../protocol/mod.ts';
import { BENCH_QUEUES, BENCH_TOPIC, eachKey, PULL_MESSAGES } from '../frames.ts';

export const BODY_BYTES = 1024;
export const UNIQUE_KEY = eachKey(0);
export const PROPERTIES = new Map([
  ['KEYS', 'order-20250919-000123'],
  ['UNIQ_KEY', UNIQUE_KEY],
  ['WAIT', 'true'],
  ['TAGS', 'TagA'],
  ['MSG_REGION', 'DefaultRegion'],
  ['TRACE_ON', 'true'],
  ['CLUSTER', 'DefaultCluster'],
]);

const host = { address: Buffer.of(127, 0, 0, 1), port: 10_911 };
const record = encodeRecord({
  topic: BENCH_TOPIC,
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
  body: Buffer.alloc(BODY_BYTES, 'a'),
  properties: Buffer.from(formatProperties(PROPERTIES)),
});

export const RECORD_BYTES = record.length;
export const UNIQUE_KEY_AT = record.indexOf(UNIQUE_KEY);
/** A block has one pull of each queue. */
export const BLOCK_BYTES = BENCH_QUEUES * PULL_MESSAGES * RECORD_BYTES;
const BLOCKS = 1250;
export const LOG_BYTES = BLOCKS * BLOCK_BYTES;
export const QUEUE_MESSAGES = BLOCKS * PULL_MESSAGES;

/** Stands for the seal: it covers all that follows it. */
export const checksumAt = (bytes: Buffer, at: number): number =>
  crc32(bytes, at + RECORD.queueId, at + RECORD_BYTES);

export function writeLog(path: string): void {
  const file = openSync(path, 'w');
  const block = Buffer.alloc(BLOCK_BYTES, record);
  for (let start = 0; start < LOG_BYTES; start += BLOCK_BYTES) {
    for (let at = 0; at < BLOCK_BYTES; at += RECORD_BYTES) {
      writeLong(block, start + at, at + RECORD.logOffset);
      block.writeInt32BE(checksumAt(block, at), at + RECORD.bodyCrc);
    }
    writeSync(file, block);
  }
  fsyncSync(file);
  closeSync(file);
}
