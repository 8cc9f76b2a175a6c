/** Formats a message for output. */
import { isUtf8 } from 'node:buffer';
import type { Columns } from '../../../admin/operations/mod.ts';
import type { ReceivedMessage } from '../../../client/mod.ts';
import { showText } from '../../../runtime/mod.ts';
import { showTime } from '../times.ts';

const BODY_LENGTH_MAX = 200;

/** The JSON form of a message. A body that is not text is in Base64. */
export interface MessageForm {
  readonly topic: string;
  readonly brokerName: string;
  readonly queueId: number;
  readonly queueOffset: number;
  readonly messageId: string;
  readonly offsetMessageId: string;
  readonly tag: string | null;
  readonly keys: readonly string[];
  readonly properties: Readonly<Record<string, string>>;
  readonly bornTimestamp: number;
  readonly bornHost: string;
  readonly storeTimestamp: number;
  readonly storeHost: string;
  readonly reconsumeTimes: number;
  readonly body?: string;
  readonly bodyBase64?: string;
}

export function messageForm(message: ReceivedMessage): MessageForm {
  const { topic, brokerName, queueId, queueOffset, messageId, offsetMessageId } = message;
  const { bornTimestamp, bornHost, storeTimestamp, storeHost, reconsumeTimes, body } = message;
  return {
    topic,
    brokerName,
    queueId,
    queueOffset,
    messageId,
    offsetMessageId,
    tag: message.tags ?? null,
    keys: message.keys,
    properties: Object.fromEntries(message.properties),
    bornTimestamp,
    bornHost,
    storeTimestamp,
    storeHost,
    reconsumeTimes,
    ...(isUtf8(body) ? { body: body.toString() } : { bodyBase64: body.toString('base64') }),
  };
}

export const messageColumns: Columns<MessageForm> = {
  STORED: ({ storeTimestamp }) => showTime(storeTimestamp),
  QUEUE: ({ brokerName, queueId }) => `${brokerName}:${queueId}`,
  OFFSET: ({ queueOffset }) => String(queueOffset),
  TAG: ({ tag }) => showText(tag ?? '-'),
  KEYS: ({ keys }) => showText(keys.join(' ') || '-'),
  BODY: showBody,
};

/** One line for each field except the body. */
export function messageLines(form: MessageForm): (readonly [string, string])[] {
  return [
    ['message id', showText(form.messageId)],
    ['offset id', form.offsetMessageId],
    ['topic', showText(form.topic)],
    ['queue', `${form.brokerName}:${form.queueId}, offset ${form.queueOffset}`],
    ['tag', showText(form.tag ?? '-')],
    ['keys', showText(form.keys.join(' ') || '-')],
    ['born', `${showTime(form.bornTimestamp)} at ${form.bornHost}`],
    ['stored', `${showTime(form.storeTimestamp)} at ${form.storeHost}`],
    ['handed back', `${form.reconsumeTimes} times`],
    ...Object.entries(form.properties).map(([name, value]) => {
      return [`property ${showText(name)}`, showText(value)] as const;
    }),
  ];
}

function showBody(form: MessageForm): string {
  const text = bodyLine(form);
  if (text.length <= BODY_LENGTH_MAX) return text;
  return `${text.slice(0, BODY_LENGTH_MAX)}… (${text.length} characters; -o json shows all)`;
}

export function bodyLine({ body, bodyBase64 = '' }: MessageForm): string {
  return body === undefined ? `base64 ${bodyBase64}` : showText(body.replace(/\s*\n\s*/g, ' '));
}
