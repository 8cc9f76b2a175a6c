/**
 * A replica takes only valid records, so it cannot copy past a lost record. So the lost record is
 * replaced with padding. Padding is a rolled-back journal record, which is in no queue, or a blank
 * record at the end of a file.
 */
import {
  encodeRecord,
  METADATA_JOURNAL_TOPIC,
  RECORD,
  RECORD_BYTES_MIN,
  SYS_FLAG,
  viewOf,
} from '../../protocol/mod.ts';
import type { CommitLog } from '../log/commit-log.ts';
import { writeBlank } from '../log/entry-layout.ts';
import { LogScan } from '../log/log-scan.ts';

/** Larger damage is not padded, because a person should look at it. */
const BYTES_MAX = 8 * 1024 * 1024;
const NO_HOST = { address: Buffer.alloc(4), port: 0 };

export function isPadding(record: Buffer): boolean {
  const isRolledBack = record.readInt32BE(RECORD.sysFlag) === SYS_FLAG.transactionRollback;
  return isRolledBack && record.readInt32BE(RECORD.queueOffset) === -1;
}

/** The padding for the damage at `from`; undefined if the record is usable or may become readable. */
export function encodePadding(
  { segments, writtenEnd }: CommitLog,
  from: number,
): Buffer | undefined {
  const scan = new LogScan(segments);
  const next = scan.findNext(from, writtenEnd);
  // The padding needs the next record's store time. If there is no next record, a master soon adds one.
  if (next === undefined || next === from || next - from > BYTES_MAX) return undefined;
  const damaged = Buffer.alloc(segments.rangeAt(from, next - from).bytes);
  const storeTimestamp = scan.find(next)?.storeTimestamp;
  if (storeTimestamp === undefined || !segments.tryRead(damaged, from)) return undefined;
  if ((from + damaged.length) % segments.fileBytes === 0) {
    writeBlank(viewOf(damaged.fill(0)), 0, damaged.length, false);
    return damaged;
  }
  const bodyBytes = damaged.length - RECORD_BYTES_MIN - METADATA_JOURNAL_TOPIC.length;
  if (bodyBytes < 0) return undefined;
  return encodeRecord({
    topic: METADATA_JOURNAL_TOPIC,
    queueId: 0,
    queueOffset: -1,
    logOffset: from,
    sysFlag: SYS_FLAG.transactionRollback,
    flag: 0,
    bornTimestamp: storeTimestamp,
    bornHost: NO_HOST,
    storeTimestamp,
    storeHost: NO_HOST,
    reconsumeTimes: 0,
    preparedTransactionOffset: 0,
    body: Buffer.alloc(bodyBytes),
    properties: Buffer.alloc(0),
  });
}
