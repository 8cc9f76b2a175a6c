/**
 * The fast path of batches: from the frame's bytes into the log, without a copy of the frame and
 * without an object for each message.
 *
 * Like `fast-send.ts`, it either stores and acknowledges a batch exactly as `send-batch.ts` would,
 * or stores nothing and returns false.
 */

import type { FastHandler } from '../../network/remoting/mod.ts';
import {
  BatchCursor,
  copyUnescaped,
  Failure,
  ONEWAY_FLAG,
  PROPERTY,
  PROPERTY_SEPARATOR,
  PropertyList,
  SYS_FLAG,
} from '../../protocol/mod.ts';
import type { Append, LogOffset } from '../../store/mod.ts';
import type { Topic } from '../tables/topics/topic.ts';
import { keepIfNew, readPlainSend, type SendParts } from './fast-send.ts';
import { FEATURE_NAMES } from './reserved-properties.ts';
import { appendItem, appendRest, requireStorable } from './send-batch.ts';
import { takeUniqueKey } from './send-request.ts';

/** Maximum size of a batch's records. Larger batches take the slow path, which shares time fairly. */
const RECORDS_BYTES_MAX = 512 * 1024;
/** Maximum size of the properties in the header, which are added to every message. */
const SHARED_BYTES_MAX = 1024;

export function fastBatch(parts: SendParts): FastHandler {
  const { config, intake, quotas } = parts;
  const { input } = intake;
  const shared = new SharedProperties();
  return (scan, buffer, connection) => {
    const bodyBytes = scan.bodyEnd - scan.bodyStart;
    if (bodyBytes > config.maxMessageSize || bodyBytes > RECORDS_BYTES_MAX) return false;
    const topic = readPlainSend(parts, scan, buffer, connection);
    if (topic === undefined || (input.sysFlag & SYS_FLAG.transactionMask) !== 0) return false;
    if (!shared.moveToExtra(input, parts.addedProperties.bytes)) return false;
    if (shared.hasKey && topic.stored.hasBatches) return false;
    const logOffsets = store(parts, topic, buffer.subarray(scan.bodyStart, scan.bodyEnd));
    if (logOffsets === undefined) return false;
    if ((scan.flag & ONEWAY_FLAG) === 0) {
      intake.acknowledgeBatch(connection, scan, logOffsets, shared.hasKey);
    }
    quotas.count(topic, connection.userName, logOffsets.length, bodyBytes);
    return true;
  };
}

/** Returns undefined if nothing was stored. */
function store(parts: SendParts, topic: Topic, batch: Buffer): LogOffset[] | undefined {
  const { intake, limits } = parts;
  const { input, output } = intake;
  if (limits.mayNameSender(batch) || limits.mayNameSender(input.extraProperties)) return undefined;
  const item = new BatchCursor(batch);
  const bytes = measure(parts, item, input.extraProperties, topic);
  if (bytes > RECORDS_BYTES_MAX) return undefined;
  intake.beginBatch(bytes);
  input.body = input.properties = batch;
  input.arePropertiesEscaped = false;
  input.reserved = undefined;
  item.rewind();
  item.next();
  // A repeated batch is found by the key of its first message.
  if (appendItem(parts, topic, item) !== 'stored' || !keepIfNew(parts, topic)) return undefined;
  takeUniqueKey(parts);
  const logOffsets = [output.logOffset];
  return appendRest(parts, topic, item, logOffsets) === 'stored' ? logOffsets : undefined;
}

/** Returns the size of the batch's records; infinite if the slow path must refuse the batch. */
function measure(parts: SendParts, item: BatchCursor, extra: Buffer, topic: Topic): number {
  try {
    return requireStorable(parts, item, extra, topic);
  } catch (error) {
    if (error instanceof Failure) return Number.POSITIVE_INFINITY;
    throw error;
  }
}

class SharedProperties {
  hasKey = false;
  readonly #list = new PropertyList();
  readonly #memory = Buffer.allocUnsafeSlow(2 * SHARED_BYTES_MAX);
  #extra = this.#memory;

  /**
   * Sets the extra properties of `input` to the header's properties followed by `added`. Returns false
   * if the properties need the slow path.
   */
  moveToExtra(input: Append, added: Buffer): boolean {
    const { properties, propertiesStart: start, propertiesEnd: end } = input;
    const memory = this.#memory;
    if (end - start >= SHARED_BYTES_MAX || added.length > SHARED_BYTES_MAX) return false;
    let bytes = input.arePropertiesEscaped
      ? copyUnescaped(memory, 0, properties, start, end)
      : properties.copy(memory, 0, start, end);
    const list = this.#list.read(memory, 0, bytes);
    if (FEATURE_NAMES.some((name) => list.has(name))) return false;
    this.hasKey = list.has(PROPERTY.UNIQUE_KEY);
    input.scansExtraProperties = bytes > 0;
    if (bytes > 0 && memory[bytes - 1] !== PROPERTY_SEPARATOR) memory[bytes++] = PROPERTY_SEPARATOR;
    memory.set(added, bytes);
    bytes += added.length;
    if (bytes !== this.#extra.length) this.#extra = memory.subarray(0, bytes);
    input.extraProperties = this.#extra;
    return true;
  }
}
