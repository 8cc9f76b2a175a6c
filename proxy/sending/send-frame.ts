/** Encodes SEND_MESSAGE_V2 in place, with a binary header (`protocol/frames/header-binary.ts`). */

import type { ClientConnection } from '../../network/remoting/mod.ts';
import {
  ACCESS_KEY,
  brokerRequests,
  encodeCommand,
  JAVA,
  KEY_HASH_FIELD,
  NO_BODY,
  NO_DEFAULT_TOPIC,
  NO_FIELDS,
  Piece,
  putDecimal,
  putText,
  REPEAT_FIELD,
  SIGNATURE,
  signatureOf,
  VERSION,
  ViewCache,
} from '../../protocol/mod.ts';
import type { CallContext } from '../api/calls.ts';
import type { Queue } from '../cluster/topic.ts';
import type { OutgoingMessage } from './outgoing-message.ts';

export interface SendTarget extends Queue {
  /** Whether an earlier try may have stored the message in this queue. */
  readonly isRepeat?: boolean;
}

/** Positions in the frame. */
const HEADER_AT = 8;
const OPAQUE_AT = 13;
const FIELDS_AT = 29;
const BINARY_HEADER = 1 << 24;
/** Size of what precedes a field's value: key length, one-letter key, and value length. */
const FIELD_PREFIX_BYTES = 7;
/** Enough for everything but the topic, the properties and the body. */
const FIXED_BYTES_MAX = 256;
/** Enough for the signature, and for the name and address of a client. */
const ACCESS_BYTES_MAX = 1024;
/** A larger body is sent from its own buffer, without a copy. */
const COPIED_BYTES_MAX = 65_536;

const KEY = { topic: 0x62, queueId: 0x65, sysFlag: 0x66, bornTimestamp: 0x67, properties: 0x69 };
const KEY_HASH = KEY_HASH_FIELD.charCodeAt(0);
const REPEAT = REPEAT_FIELD.charCodeAt(0);

const FIXED_FIELDS = { a: 'PROXY', c: NO_DEFAULT_TOPIC, d: '1', h: '0' };
const START = new Piece(
  encodeCommand({
    code: brokerRequests.SEND_MESSAGE_V2.code,
    language: JAVA,
    version: VERSION,
    opaque: 0,
    flag: 0,
    fields: FIXED_FIELDS,
    body: NO_BODY,
    serialization: 'ROCKETMQ',
  }),
);

const views = new ViewCache();

export function writeSend(
  outbox: Pick<ClientConnection, 'reserve' | 'output' | 'outputEnd' | 'lend' | 'credentials'>,
  { topic, sysFlag, bornMs, properties, body }: OutgoingMessage,
  { isRepeat, keyHash, queueId }: SendTarget,
  opaque: number,
  clientFields: CallContext['clientFields'],
): void {
  const { credentials } = outbox;
  const copiedBytes = body.length > COPIED_BYTES_MAX ? 0 : body.length;
  const start = outbox.reserve(
    FIXED_BYTES_MAX +
      topic.length +
      3 * properties.length +
      (credentials === undefined ? 0 : ACCESS_BYTES_MAX + 3 * credentials.accessKey.length) +
      copiedBytes,
  );
  const { output } = outbox;
  const view = views.of(output);
  let at = START.put(view, start);
  at = endField(view, at, KEY.topic, putText(output, at + FIELD_PREFIX_BYTES, topic));
  at = putNumber(view, at, KEY.queueId, queueId);
  at = putNumber(view, at, KEY.sysFlag, sysFlag);
  at = putNumber(view, at, KEY.bornTimestamp, bornMs);
  if (keyHash !== undefined) at = putNumber(view, at, KEY_HASH, keyHash);
  if (isRepeat === true) at = putNumber(view, at, REPEAT, 1);
  at = endField(view, at, KEY.properties, putText(output, at + FIELD_PREFIX_BYTES, properties));
  if (credentials !== undefined) {
    const { accessKey, secretKey } = credentials;
    const numbers = { e: `${queueId}`, f: `${sysFlag}`, g: `${bornMs}` };
    const fields = {
      ...FIXED_FIELDS,
      ...numbers,
      ...(keyHash !== undefined && { [KEY_HASH_FIELD]: `${keyHash}` }),
      ...(isRepeat === true && { [REPEAT_FIELD]: '1' }),
      ...clientFields,
      b: topic,
      i: properties,
      [ACCESS_KEY]: accessKey,
    };
    for (const [key, value] of Object.entries(clientFields ?? NO_FIELDS)) {
      at = putNamed(output, at, key, value);
    }
    at = putNamed(output, at, ACCESS_KEY, accessKey);
    at = putNamed(output, at, SIGNATURE, signatureOf({ fields, body }, secretKey));
  }
  view.setInt32(start, at + body.length - start - 4);
  view.setInt32(start + 4, BINARY_HEADER | (at - start - HEADER_AT));
  view.setInt32(start + OPAQUE_AT, opaque);
  view.setInt32(start + FIELDS_AT - 4, at - start - FIELDS_AT);
  outbox.outputEnd = at + copiedBytes;
  if (copiedBytes === body.length) output.set(body, at);
  else outbox.lend([body]);
}

function putNamed(output: Buffer, start: number, key: string, value: string): number {
  const lengthAt = putText(output, output.writeInt16BE(key.length, start), key);
  const end = putText(output, lengthAt + 4, value);
  output.writeInt32BE(end - lengthAt - 4, lengthAt);
  return end;
}

function putNumber(view: DataView, start: number, key: number, value: number): number {
  return endField(view, start, key, putDecimal(view, start + FIELD_PREFIX_BYTES, value));
}

/** Writes the prefix of a field whose value is already in place. */
function endField(view: DataView, start: number, key: number, end: number): number {
  view.setInt16(start, 1);
  view.setInt8(start + 2, key);
  view.setInt32(start + 3, end - start - FIELD_PREFIX_BYTES);
  return end;
}
