/** The kinds of send that a `Producer` offers: how each is encoded, and how it leaves. */
import type { OutgoingMessage, ReceivedReply, SendResult } from '../messages/message.ts';
import type { EncodingOptions } from '../messages/message-encoding.ts';
import type { AutoBatch } from './auto-batch.ts';
import type { Requests } from './requests.ts';
import type { SendLine } from './send-line.ts';
import { batchPayloadOf, payloadOf } from './send-payload.ts';

export interface KindParts {
  readonly line: SendLine;
  readonly requests: Requests;
  readonly encoding: EncodingOptions;
  readonly autoBatch: AutoBatch | undefined;
}

interface Request {
  readonly message: OutgoingMessage;
  readonly reply: PromiseWithResolvers<ReceivedReply>;
}

/** Messages that wait for an automatic batch leave before a send of another kind. */
export function startersOf({ autoBatch, encoding, line, requests }: KindParts) {
  const { sender } = line;
  const encode = (message: OutgoingMessage) => payloadOf(message, encoding);
  return {
    message: line.starterOf<OutgoingMessage, SendResult>({
      encode,
      leave(payload, ticket) {
        if (autoBatch === undefined) ticket.follow(sender.send(payload, ticket.options));
        else autoBatch.send(payload, ticket);
      },
    }),
    batch: line.starterOf<readonly OutgoingMessage[], SendResult>({
      encode: (messages) => batchPayloadOf(messages, encoding),
      leave(payload, ticket) {
        autoBatch?.flush(payload.topic);
        ticket.follow(sender.send(payload, ticket.options));
      },
    }),
    oneway: line.starterOf<OutgoingMessage, void>({
      encode,
      leave(payload, ticket) {
        autoBatch?.flush(payload.topic);
        ticket.follow(sender.sendOneway(payload, ticket.options));
      },
    }),
    // A request gives up its room when it is stored.
    request: line.starterOf<Request, SendResult>({
      encode: ({ message }) => encode(message),
      leave(payload, ticket) {
        autoBatch?.flush(payload.topic);
        const { reply, sent } = requests.begin(payload, ticket.options);
        ticket.input.reply.resolve(reply);
        ticket.follow(sent);
      },
    }),
  };
}
