/**
 * Encodes the answer to a stored message from prepared pieces: answers differ only in some numbers,
 * the log offset and the unique key. The bytes are the same as those of `encodeCommand`.
 */
import {
  ANSWER_FLAG,
  binaryField,
  copyShort,
  JAVA,
  Piece,
  putDecimal,
  putHex16,
  responseCodes,
  VERSION,
  ViewCache,
  type WireFields,
} from '../../protocol/mod.ts';

/** Longest unique key in an answer encoded here; longer keys use the general encoder. */
export const KEY_BYTES_MAX = 64;
/**
 * Maximum size of an answer with one id and no recall handle. It includes the bytes that the last
 * `Piece` may write beyond the answer's end.
 */
const ANSWER_BYTES_MAX = 640;

/** The tracing settings that every answer includes. */
export interface Tracing {
  readonly region: string;
  readonly traceOn: boolean;
}

export interface SendAnswerParts extends Tracing {
  /** Address and port of this broker, 8 or 20 bytes: the beginning of every message id. */
  readonly storeHost: Buffer;
}

const OPAQUE_AT = 13;
const FIELDS_LENGTH_AT = 25;

export class SendAnswer {
  #traced: TracedPieces;
  readonly #jsonQueue = new Piece(Buffer.from('","queueId":"'));
  readonly #jsonOffset = new Piece(Buffer.from('","queueOffset":"'));
  readonly #jsonHandle = new Piece(Buffer.from('","recallHandle":"'));
  readonly #jsonKey = new Piece(Buffer.from('","transactionId":"'));
  readonly #jsonOpaque = new Piece(
    Buffer.from(`"},"flag":${ANSWER_FLAG},"language":"JAVA","opaque":`),
  );
  readonly #jsonEnd = new Piece(
    Buffer.from(`,"serializeTypeCurrentRPC":"JSON","version":${VERSION}}`),
  );
  readonly #binaryStart: Piece;
  /** The bytes between the log offsets of two ids. */
  readonly #nextId: Piece;
  readonly #binaryQueue = new Piece(binaryField('queueId', ''));
  readonly #binaryOffset = new Piece(binaryField('queueOffset', ''));
  readonly #binaryKey = new Piece(binaryField('transactionId', ''));
  readonly #binaryHandle = new Piece(binaryField('recallHandle', ''));
  readonly #outputs = new ViewCache();
  readonly #keys = new ViewCache();
  readonly #host: string;

  constructor({ storeHost, ...tracing }: SendAnswerParts) {
    const host = storeHost.toString('hex').toUpperCase();
    this.#host = host;
    this.#traced = tracedPieces(host, tracing);
    const fixed = Buffer.alloc(21);
    fixed.writeInt16BE(responseCodes.SUCCESS, 0);
    fixed[2] = JAVA;
    fixed.writeInt16BE(VERSION, 3);
    fixed.writeInt32BE(ANSWER_FLAG, 9);
    this.#binaryStart = new Piece(Buffer.concat([fixed, binaryField('msgId', host)]));
    this.#nextId = new Piece(Buffer.from(`,${host}`));
  }

  setTracing(tracing: Tracing): void {
    this.#traced = tracedPieces(this.#host, tracing);
  }

  fields(sent: Omit<Sent, 'opaque'>): WireFields {
    const { logOffset, batch, queueId, queueOffset, keys, keyStart, keyBytes, recallHandle } = sent;
    const transactionId = keys.toString('utf8', keyStart, keyStart + keyBytes);
    return {
      ...this.#traced.fields,
      msgId: batch === undefined ? this.messageId(logOffset) : this.#joinIds(batch),
      queueId: String(queueId),
      queueOffset: String(queueOffset),
      ...(namesKey(sent) && { transactionId }),
      ...(recallHandle !== '' && { recallHandle }),
    };
  }

  /** The fields of the answer to a batch: the ids of all its messages, the offset of the first. */
  batchFields({ logOffsets, queueId, firstOffset, key }: SentBatch): WireFields {
    return {
      ...this.#traced.fields,
      msgId: this.#joinIds(logOffsets),
      queueId: String(queueId),
      queueOffset: String(firstOffset),
      ...(key !== undefined && { transactionId: key }),
    };
  }

  bytesMax({ batch, recallHandle }: Sent): number {
    const ids = batch === undefined ? 0 : batch.length * (this.#host.length + 17);
    return ANSWER_BYTES_MAX + recallHandle.length + ids;
  }

  /** The message id for clients: the broker's address and the log offset. */
  messageId(logOffset: number): string {
    return `${this.#host}${logOffset.toString(16).toUpperCase().padStart(16, '0')}`;
  }

  /** Encodes a complete frame at `at` and returns its end. `bytesMax` bytes must be free. */
  encode(output: Buffer, at: number, sent: Sent, isBinary: boolean): number {
    const view = this.#outputs.of(output);
    const end = isBinary
      ? this.#encodeBinary(output, view, at + 8, sent)
      : this.#encodeJson(output, view, at + 8, sent);
    view.setInt32(at, end - at - 4);
    view.setInt32(at + 4, end - at - 8);
    if (isBinary) view.setInt8(at + 4, 1);
    return end;
  }

  #joinIds(logOffsets: readonly number[]): string {
    const idBytes = this.#host.length + 17;
    const text = Buffer.allocUnsafe(logOffsets.length * idBytes).fill(`${this.messageId(0)},`);
    const view = new DataView(text.buffer, text.byteOffset, text.length);
    let at = this.#host.length;
    for (const logOffset of logOffsets) {
      putHex16(view, at, logOffset);
      at += idBytes;
    }
    return text.toString('latin1', 0, text.length - 1);
  }

  #encodeJson(output: Buffer, view: DataView, start: number, sent: Sent): number {
    let at = this.#traced.jsonStart.put(view, start);
    at = this.#putIds(view, at, sent);
    at = this.#jsonQueue.put(view, at);
    at = putDecimal(view, at, sent.queueId);
    at = this.#jsonOffset.put(view, at);
    at = putDecimal(view, at, sent.queueOffset);
    if (sent.recallHandle !== '') {
      at = this.#jsonHandle.put(view, at);
      at += output.write(sent.recallHandle, at, 'latin1');
    }
    if (namesKey(sent)) at = this.#putKey(view, this.#jsonKey.put(view, at), sent);
    at = this.#jsonOpaque.put(view, at);
    at = putDecimal(view, at, sent.opaque);
    return this.#jsonEnd.put(view, at);
  }

  #encodeBinary(output: Buffer, view: DataView, start: number, sent: Sent): number {
    const frame = start - 8;
    let at = this.#binaryStart.put(view, start);
    view.setInt32(frame + OPAQUE_AT, sent.opaque);
    let from = at - this.#host.length;
    at = this.#putIds(view, at, sent);
    view.setInt32(from - 4, at - from);
    from = this.#binaryQueue.put(view, at);
    at = putDecimal(view, from, sent.queueId);
    view.setInt32(from - 4, at - from);
    from = this.#binaryOffset.put(view, at);
    at = putDecimal(view, from, sent.queueOffset);
    view.setInt32(from - 4, at - from);
    if (namesKey(sent)) {
      from = this.#binaryKey.put(view, at);
      at = this.#putKey(view, from, sent);
      view.setInt32(from - 4, at - from);
    }
    if (sent.recallHandle !== '') {
      from = this.#binaryHandle.put(view, at);
      at = from + output.write(sent.recallHandle, from, 'latin1');
      view.setInt32(from - 4, at - from);
    }
    at = this.#traced.binaryEnd.put(view, at);
    view.setInt32(frame + FIELDS_LENGTH_AT, at - frame - FIELDS_LENGTH_AT - 4);
    return at;
  }

  /** Writes the message ids. The caller has already written the host part of the first id. */
  #putIds(view: DataView, start: number, { logOffset, batch }: Sent): number {
    if (batch === undefined) return putHex16(view, start, logOffset);
    let at = start;
    for (const offset of batch) {
      at = putHex16(view, at === start ? at : this.#nextId.put(view, at), offset);
    }
    return at;
  }

  #putKey(view: DataView, at: number, { keys, keyStart, keyBytes }: Sent): number {
    return copyShort(this.#keys.of(keys), keyStart, keyBytes, view, at);
  }
}

/** Whether the answer includes a unique key. Only a batch can lack a key. */
function namesKey({ batch, keyBytes }: Pick<Sent, 'batch' | 'keyBytes'>): boolean {
  return batch === undefined || keyBytes > 0;
}

interface TracedPieces {
  readonly fields: WireFields;
  readonly jsonStart: Piece;
  readonly binaryEnd: Piece;
}

function tracedPieces(host: string, { region, traceOn }: Tracing): TracedPieces {
  const json = `{"code":0,"extFields":{"MSG_REGION":${JSON.stringify(region)},"TRACE_ON":"${traceOn}","msgId":"${host}`;
  const binary = [binaryField('TRACE_ON', String(traceOn)), binaryField('MSG_REGION', region)];
  return {
    fields: { MSG_REGION: region, TRACE_ON: String(traceOn) },
    jsonStart: new Piece(Buffer.from(json)),
    binaryEnd: new Piece(Buffer.concat(binary)),
  };
}

/** The values that differ between answers. The key is `keys[keyStart, keyStart + keyBytes)`. */
export interface Sent {
  opaque: number;
  queueId: number;
  /** For a batch, the queue offset of its first message. */
  queueOffset: number;
  logOffset: number;
  /** The log offsets of all messages of a batch; undefined for a single message. */
  batch?: readonly number[] | undefined;
  keys: Buffer;
  keyStart: number;
  keyBytes: number;
  /** Empty if the message cannot be recalled. */
  recallHandle: string;
}

export interface SentBatch {
  readonly logOffsets: readonly number[];
  readonly queueId: number;
  readonly firstOffset: number;
  readonly key: string | undefined;
}
