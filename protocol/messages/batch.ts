/**
 * The body of a batch: messages of one queue, back to back.
 *
 *     i32 size of the item | i32 0 | i32 0 | i32 flag | i32 length, body | i16 length, properties
 *
 * Everything else is in the header of the request. An inner batch is stored as one record with such
 * a body, so consumers read the same format.
 */
import { assert } from '../../runtime/mod.ts';
import { Failure } from '../failures/failures.ts';
import { PROPERTIES_BYTES_MAX } from '../properties/properties.ts';
import type { DecodedRecord } from './record.ts';
import { SYS_FLAG } from './sys-flag.ts';

export interface BatchItem {
  /** Set by the user. */
  readonly flag: number;
  /** After decoding, body and properties are views of the batch. */
  readonly body: Buffer;
  readonly properties: Buffer;
}

/** The system flags of a record that holds a batch. */
export const WHOLE_BATCH = SYS_FLAG.innerBatch | SYS_FLAG.needsUnwrap;

const FIXED_BYTES = 22;
const FLAG_AT = 12;
const BODY_LENGTH_AT = 16;
const BODY_AT = 20;

/** Throws `Failure` IllegalMessage, which names the item, if the bytes are not a valid batch. */
export function decodeBatch(batch: Buffer): BatchItem[] {
  const items: BatchItem[] = [];
  let position = 0;
  while (position < batch.length) {
    const room = batch.length - position;
    const size = room >= FIXED_BYTES ? batch.readInt32BE(position) : room;
    requireFit(size >= FIXED_BYTES && size <= room, items.length, `its size is ${size}`);
    items.push(decodeItem(batch.subarray(position, position + size), items.length));
    position += size;
  }
  return items;
}

/** The number of messages in a batch; for a malformed one, of those before the fault. */
export function countBatch(batch: Buffer): number {
  let count = 0;
  for (let position = 0; position + FIXED_BYTES <= batch.length; count++) {
    const size = batch.readInt32BE(position);
    if (size < FIXED_BYTES) break;
    position += size;
  }
  return count;
}

function decodeItem(item: Buffer, index: number): BatchItem {
  const bodyBytes = item.readInt32BE(BODY_LENGTH_AT);
  const isBodyThere = bodyBytes >= 0 && bodyBytes <= item.length - FIXED_BYTES;
  requireFit(isBodyThere, index, `its body has ${bodyBytes} bytes`);
  const bodyEnd = BODY_AT + bodyBytes;
  const propertiesBytes = item.readInt16BE(bodyEnd);
  const propertiesEnd = bodyEnd + 2 + propertiesBytes;
  const arePropertiesThere = propertiesBytes >= 0 && propertiesEnd <= item.length;
  requireFit(arePropertiesThere, index, `its properties have ${propertiesBytes} bytes`);
  return {
    flag: item.readInt32BE(FLAG_AT),
    body: item.subarray(BODY_AT, bodyEnd),
    properties: item.subarray(bodyEnd + 2, propertiesEnd),
  };
}

function requireFit(fits: boolean, index: number, problem: string): asserts fits {
  if (fits) return;
  throw new Failure('IllegalMessage', `Cannot read message ${index} of the batch: ${problem}`);
}

/**
 * The messages of a record: those of the batch that it holds, or the one that it is. They differ
 * only in content and queue offset.
 */
export function messagesIn(record: DecodedRecord): DecodedRecord[] {
  if ((record.sysFlag & WHOLE_BATCH) !== WHOLE_BATCH) return [record];
  const sysFlag = record.sysFlag & ~WHOLE_BATCH;
  return decodeBatch(record.body).map((item, index) => ({
    ...record,
    ...item,
    sysFlag,
    queueOffset: record.queueOffset + index,
  }));
}

export function encodeBatch(items: readonly BatchItem[]): Buffer {
  return Buffer.concat(items.map(encodeItem));
}

function encodeItem({ flag, body, properties }: BatchItem): Buffer {
  assert(properties.length <= PROPERTIES_BYTES_MAX, 'properties below 32 KiB');
  const item = Buffer.alloc(FIXED_BYTES + body.length + properties.length);
  item.writeInt32BE(item.length, 0);
  item.writeInt32BE(flag, FLAG_AT);
  item.writeInt32BE(body.length, BODY_LENGTH_AT);
  body.copy(item, BODY_AT);
  const propertiesAt = item.writeInt16BE(properties.length, BODY_AT + body.length);
  properties.copy(item, propertiesAt);
  return item;
}
