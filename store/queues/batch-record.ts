/**
 * A record is marked as a batch by a system flag and two properties: `INNER_NUM` is the number of its
 * messages, and `INNER_BASE` is the queue offset of the first message.
 */
import { formatProperties, PROPERTY, parseProperties } from '../../protocol/mod.ts';
import type { ScannedRecord } from '../log/log-scan.ts';
import { isBatch } from '../log/record-layout.ts';
import { BATCH_MESSAGES_MAX } from './batch-unit.ts';

export function batchProperties(messages: number, first: number): Buffer {
  const properties = new Map([
    [PROPERTY.INNER_NUM, String(messages)],
    [PROPERTY.INNER_BASE, String(first)],
  ]);
  return Buffer.from(formatProperties(properties));
}

export function countMessages(record: ScannedRecord): number {
  const { buffer, propertiesStart, propertiesEnd, sysFlag } = record;
  if (!isBatch(sysFlag)) return 1;
  const properties = parseProperties(buffer.toString('utf8', propertiesStart, propertiesEnd));
  const messages = Number(properties.get(PROPERTY.INNER_NUM));
  const isPossible = Number.isInteger(messages) && messages > 0 && messages <= BATCH_MESSAGES_MAX;
  return isPossible && properties.has(PROPERTY.INNER_BASE) ? messages : 1;
}
