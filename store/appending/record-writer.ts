/**
 * Encodes a message directly into the tail of the commit log. Body and properties are copied once,
 * from the connection's read buffer to the memory that is written to the file. Values known only at
 * the append (both offsets, the time) are filled in afterwards.
 */
import {
  copyUnescaped,
  extendCrc,
  fullCrc,
  type Host,
  joinCrcs,
  MAGIC_V1,
  MAGIC_V2,
  maskCrc,
  NAME_SEPARATOR,
  PROPERTIES_BYTES_MAX,
  PROPERTY,
  PROPERTY_SEPARATOR,
  PropertyScan,
  RECORD,
  RecordSeal,
  SEAL_BYTES,
  SYS_FLAG,
  writeViewLong,
} from '../../protocol/mod.ts';
import { sumEntryHeader } from '../log/entry-layout.ts';
import type { Chunk } from '../log/log-tail.ts';
import {
  BEFORE_BODY_BYTES,
  BESIDES_BODY_BYTES_MAX,
  TOPIC_BYTES_MAX,
  TOPIC_BYTES_MAX_V1,
} from '../log/record-layout.ts';
import type { StoredTopic } from '../queues/stored-topic.ts';
import type { Append, AppendStatus } from './append.ts';

const UNIQUE_KEY_NAME = Buffer.from([...Buffer.from(PROPERTY.UNIQUE_KEY), NAME_SEPARATOR]);
/** Up to this size a loop that copies bytes is faster than a call of the native copy. */
const LOOP_COPY_BYTES = 24;

const HOST_BYTES_4 = 8;
const HOST_BYTES_6 = 20;
/** Maximum size of the fixed fields, plus the bytes that the store may add to a message. */
const FIXED_BYTES_MAX = RECORD.bornHost + 2 * HOST_BYTES_6 + BEFORE_BODY_BYTES + 32 + SEAL_BYTES;

export class RecordWriter {
  readonly scan = new PropertyScan();
  readonly #host: Buffer;
  readonly #hostFlag: number;
  /** May be changed at any time. */
  bodyBytesMax: number;
  /** Number of bytes left free before each record, for the header of a DLedger entry. */
  headerBytes = 0;
  /**
   * A record that would exceed this size gets no seal (checksum). The size includes the seal and any
   * DLedger header. 0 turns seals off.
   */
  sealedBytesMax = 0;
  size = 0;
  /** System flags of the last record, including the address bits. */
  sysFlag = 0;
  /** Start and end of the last record's properties in its chunk, not counting the seal. */
  propertiesStart = 0;
  end = 0;
  #storeTimestampAt = 0;
  #bodyAt = 0;
  #bodyCrc = 0;
  readonly #seal = new RecordSeal();

  constructor({ address, port }: Host, bodyBytesMax: number) {
    this.#host = Buffer.alloc(address.length + 4);
    address.copy(this.#host);
    this.#host.writeInt32BE(port, address.length);
    this.#hostFlag = address.length === 16 ? SYS_FLAG.storeHostIpv6 : 0;
    this.bodyBytesMax = bodyBytesMax;
  }

  /** An upper bound of the record's size: removing escapes only makes it smaller. */
  boundOf(input: Append): number {
    return (
      this.headerBytes +
      FIXED_BYTES_MAX +
      TOPIC_BYTES_MAX +
      (input.bodyEnd - input.bodyStart) +
      (input.propertiesEnd - input.propertiesStart) +
      input.extraProperties.length +
      (input.missingUniqueKeyEnd - input.missingUniqueKeyStart)
    );
  }

  /**
   * Encodes the message at the end of `chunk`, which must have room for `boundOf`. Does not change
   * the chunk's `used`.
   */
  write(input: Append, topic: StoredTopic, chunk: Chunk): AppendStatus {
    const bodyBytes = input.bodyEnd - input.bodyStart;
    if (bodyBytes > this.bodyBytesMax && !input.isCopy) return 'bodyTooLarge';
    const topicBytes = topic.nameBytes.length;
    if (topicBytes > TOPIC_BYTES_MAX) return 'topicTooLong';
    const { buffer, view } = chunk;
    const start = chunk.used + this.headerBytes;
    this.sysFlag =
      (input.sysFlag & ~(SYS_FLAG.bornHostIpv6 | SYS_FLAG.storeHostIpv6)) |
      (input.bornAddress6 === undefined ? 0 : SYS_FLAG.bornHostIpv6) |
      this.#hostFlag;

    const bodyAt = this.#writeHosts(input, chunk, start) + BEFORE_BODY_BYTES;
    view.setInt32(bodyAt - 16, input.reconsumeTimes);
    writeViewLong(view, bodyAt - 12, input.preparedTransactionOffset);
    view.setInt32(bodyAt - 4, bodyBytes);
    const bodyEnd = bodyAt + bodyBytes;

    const isLong = topicBytes > TOPIC_BYTES_MAX_V1;
    let at = bodyEnd;
    if (isLong) buffer[at++] = topicBytes >> 8;
    buffer[at++] = topicBytes;
    copy(topic.nameBytes, 0, topicBytes, buffer, at);
    at += topicBytes;
    const status = this.#writeProperties(input, chunk, at);
    if (status !== 'stored') return status;

    const size = this.end - start;
    if (size > this.bodyBytesMax + BESIDES_BODY_BYTES_MAX && !input.isCopy) return 'recordTooLarge';
    this.size = this.sealedBytesMax === 0 ? size : this.#reserveSeal(chunk) - start;
    view.setInt32(start, this.size);
    view.setInt32(start + RECORD.magic, isLong ? MAGIC_V2 : MAGIC_V1);
    // Copy the body last, because the properties may cause the message to be refused.
    this.#bodyAt = bodyAt;
    this.#bodyCrc = copyBody(input, buffer, bodyAt);
    view.setInt32(start + RECORD.bodyCrc, maskCrc(this.#bodyCrc));
    view.setInt32(start + RECORD.queueId, input.queueId);
    view.setInt32(start + RECORD.flag, input.flag);
    view.setInt32(start + RECORD.sysFlag, this.sysFlag);
    view.setInt32(start + RECORD.bornTimestamp, input.bornTimestampHigh);
    view.setInt32(start + RECORD.bornTimestamp + 4, input.bornTimestampLow);
    return 'stored';
  }

  stamp(chunk: Chunk, queueOffset: number, storeTimestamp: number): void {
    const { view } = chunk;
    const start = chunk.used + this.headerBytes;
    writeViewLong(view, start + RECORD.queueOffset, queueOffset);
    writeViewLong(view, start + RECORD.logOffset, chunk.start + start);
    writeViewLong(view, this.#storeTimestampAt, storeTimestamp);
  }

  /** Writes the seal if room was reserved for it. Call this last. It does not read the body again. */
  seal({ buffer, start: chunkStart, used, view }: Chunk): void {
    const start = used + this.headerBytes;
    const end = start + this.size;
    if (end === this.end) return;
    const bodyAt = this.#bodyAt;
    const bodyBytes = view.getInt32(bodyAt - 4);
    const crc = joinCrcs(extendCrc(0, view, start, bodyAt), this.#bodyCrc, bodyBytes);
    const headerSum = start > used ? sumEntryHeader(view, used) : 0;
    this.#seal
      .at(buffer, view, start, end)
      .write(chunkStart + start, headerSum, crc, bodyAt + bodyBytes);
  }

  /** Reserves room for the seal unless that would exceed a size limit. Returns the record's end. */
  #reserveSeal({ buffer, used, view }: Chunk): number {
    const start = this.propertiesStart;
    const end = terminate(buffer, start, this.end) + SEAL_BYTES;
    if (end - start > PROPERTIES_BYTES_MAX || end - used > this.sealedBytesMax) return this.end;
    view.setInt16(start - 2, end - start);
    return end;
  }

  #writeHosts(input: Append, { buffer, view }: Chunk, start: number): number {
    let at = start + RECORD.bornHost;
    if (input.bornAddress6 === undefined) {
      view.setInt32(at, input.bornAddress4);
      at += HOST_BYTES_4;
    } else {
      input.bornAddress6.copy(buffer, at);
      at += HOST_BYTES_6;
    }
    view.setInt32(at - 4, input.bornPort);
    this.#storeTimestampAt = at;
    at += 8;
    copy(this.#host, 0, this.#host.length, buffer, at);
    return at + this.#host.length;
  }

  /** Writes the properties and their length at `at`, and sets `end` to the end of the record. */
  #writeProperties(input: Append, chunk: Chunk, at: number): AppendStatus {
    const { buffer, view } = chunk;
    const start = at + 2;
    const { scan } = this;
    let end = this.#copyProperties(input, chunk, start);
    this.propertiesStart = start;
    // Set `end` already here, because the appender reads it if the status is `reserved`.
    this.end = end;
    const extra = input.extraProperties;
    if (extra.length > 0) {
      end = terminate(buffer, start, end);
      buffer.set(extra, end);
      if (input.scansExtraProperties) {
        scan.scanMore(buffer, end, end + extra.length, input.reserved);
      }
      end += extra.length;
    }
    if (scan.isReserved) return 'reserved';
    const lacksUniqueKey = scan.uniqueKeyEnd === scan.uniqueKeyStart;
    if (lacksUniqueKey && input.missingUniqueKeyEnd > input.missingUniqueKeyStart) {
      end = this.#addUniqueKey(input, buffer, terminate(buffer, start, end));
    }
    if (end - start > PROPERTIES_BYTES_MAX) return 'propertiesTooLarge';
    view.setInt16(at, end - start);
    this.end = end;
    return 'stored';
  }

  /** Copies the message's own properties to `at` and parses them; returns their end. */
  #copyProperties(input: Append, chunk: Chunk, at: number): number {
    const { buffer } = chunk;
    const { properties, propertiesStart, propertiesEnd, reserved } = input;
    const { scan } = this;
    let end = at + propertiesEnd - propertiesStart;
    if (input.arePropertiesEscaped) {
      end = scan.copyUnescaped(chunk, at, properties, propertiesStart, propertiesEnd, reserved);
      if (end >= 0) return end;
      end = copyUnescaped(buffer, at, properties, propertiesStart, propertiesEnd);
    } else {
      copy(properties, propertiesStart, propertiesEnd, buffer, at);
    }
    scan.run(buffer, at, end, reserved);
    return end;
  }

  #addUniqueKey(input: Append, buffer: Buffer, at: number): number {
    const value = at + UNIQUE_KEY_NAME.length;
    const bytes = input.missingUniqueKeyEnd - input.missingUniqueKeyStart;
    copy(UNIQUE_KEY_NAME, 0, UNIQUE_KEY_NAME.length, buffer, at);
    copy(
      input.missingUniqueKey,
      input.missingUniqueKeyStart,
      input.missingUniqueKeyEnd,
      buffer,
      value,
    );
    buffer[value + bytes] = PROPERTY_SEPARATOR;
    this.scan.uniqueKeyStart = value;
    this.scan.uniqueKeyEnd = value + bytes;
    return value + bytes + 1;
  }
}

/** Adds the last 0x02 if it is missing; returns where the next property can begin. */
function terminate(buffer: Buffer, start: number, end: number): number {
  if (end === start || buffer[end - 1] === PROPERTY_SEPARATOR) return end;
  buffer[end] = PROPERTY_SEPARATOR;
  return end + 1;
}

/**
 * Copies the body and returns its checksum. One buffer view serves both steps, because creating a view
 * costs as much as a small copy.
 */
function copyBody({ body, bodyStart, bodyEnd }: Append, into: Buffer, at: number): number {
  if (bodyEnd - bodyStart <= LOOP_COPY_BYTES) {
    copy(body, bodyStart, bodyEnd, into, at);
    return fullCrc(body, bodyStart, bodyEnd);
  }
  const view = bodyEnd - bodyStart === body.length ? body : body.subarray(bodyStart, bodyEnd);
  into.set(view, at);
  return fullCrc(view, 0, view.length);
}

function copy(from: Buffer, start: number, end: number, into: Buffer, at: number): void {
  if (end - start > LOOP_COPY_BYTES) {
    if (end - start === from.length) into.set(from, at);
    else from.copy(into, at, start, end);
    return;
  }
  for (let position = start, to = at; position < end; position++, to++) {
    into[to] = from[position] as number;
  }
}
