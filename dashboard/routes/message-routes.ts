/** The routes for stored messages: lists, search, one message and its life, dead letters, exports. */

import { failuresOf, originOf, withPlainBody } from '../../admin/mod.ts';
import { placeFields } from '../../admin/operations/mod.ts';
import { name, oneOf, optional, strict, text } from '../../admin/shapes/mod.ts';
import {
  deadLetterTopic,
  findContextText,
  isSampled,
  PROPERTY,
  type PropertyLookup,
  parseContext,
} from '../../protocol/mod.ts';
import * as answers from '../api/answers/messages.ts';
import { viewOf } from '../bodies/body-views.ts';
import { EXPORT_FORMATS } from '../bodies/export-formats.ts';
import { liveMasters } from '../state/masters.ts';
import { auditExport, auditList, auditRead, auditTopics } from './audited-reads.ts';
import {
  listFields,
  mayReadBodies,
  readAll,
  readPage,
  selectionFields,
  summaryOf,
} from './message-lists.ts';
import { requireMessage } from './message-place.ts';
import { searchMessages } from './message-search.ts';
import { type Route, route } from './route.ts';

const PLACE = '/messages/:topic/:brokerName/:queueId/:queueOffset';

export const messageRoutes: readonly Route[] = [
  route({
    method: 'GET',
    path: '/topics/:topic/messages',
    doc: 'A page of the messages of a topic. With a filter, a page may be empty and still have more',
    role: 'viewer',
    granted: 'Get',
    input: strict({ topic: name, ...listFields }),
    answer: answers.messageList,
    run: async (call, { topic, ...input }) => {
      const hasBodies = mayReadBodies(call, topic, input);
      const list = await call.reads.read(['messages', topic, input, hasBodies], 800, () =>
        readPage(call, topic, { ...input, withBodies: hasBodies }, (message) =>
          summaryOf(message, hasBodies),
        ),
      );
      if (input.text) auditTopics(call, 'view-search', [{ topic }]);
      return auditList(call, list);
    },
  }),
  route({
    method: 'GET',
    path: '/topics/:topic/export',
    doc: 'The selected messages of a topic as a file, queue by queue. For dead letters the topic is %DLQ%group',
    role: 'reader',
    granted: 'Get',
    input: strict({ topic: name, format: oneOf('csv', 'jsonl'), ...selectionFields }),
    answer: 'download',
    holdsBodies: true,
    run: async (call, { topic, format, ...selection }) => {
      const { contentType, header, print } = EXPORT_FORMATS[format];
      const messages = await readAll(call, topic, selection);
      // The audit log hides these filters, because they may quote bodies and properties.
      const hidden = { text: selection.text && '******', sql: selection.sql && '******' };
      auditTopics(call, 'export', [{ topic }], { ...selection, ...hidden });
      async function* body(signal: AbortSignal): AsyncGenerator<string> {
        yield header;
        for await (const message of auditExport(call, messages)) {
          if (signal.aborted) return;
          yield print(message);
        }
      }
      return { contentType, fileName: `${topic}.${format}`, body };
    },
  }),
  route({
    method: 'GET',
    path: '/groups/:group/dead-letters',
    doc: 'A page of the dead letters of a group',
    role: 'viewer',
    input: strict({ group: name, ...listFields }),
    answer: answers.deadLetterList,
    run: async (call, { group, ...input }) => {
      const topic = deadLetterTopic(group);
      const hasBodies = mayReadBodies(call, topic, input);
      const list = await call.reads.read(
        ['dead letters', group, input, hasBodies],
        800,
        async () => {
          const masters = liveMasters(call.connection, call.collector.topology);
          const page = await readPage(
            call,
            topic,
            { ...input, withBodies: hasBodies },
            (message) => ({
              summary: summaryOf(message, hasBodies),
              letter: { ...message, body: Buffer.alloc(0) },
            }),
          );
          const messages = page.messages.map(async ({ summary, letter }) => ({
            ...summary,
            originTopic: originOf(letter),
            failures: failuresOf(letter),
            error: (hasBodies ? letter.properties.get(PROPERTY.ERROR) : undefined) ?? null,
            // Null (unknown) if a broker did not answer, because that broker may have the resent copy.
            isResent:
              (await call.summaries.isResent(masters, letter)) ||
              (masters.gaps.length === 0 ? false : null),
          }));
          return { ...page, messages: await Promise.all(messages) };
        },
      );
      if (input.text) auditTopics(call, 'view-search', [{ topic }]);
      return auditList(call, list);
    },
  }),
  route({
    method: 'GET',
    path: '/messages',
    doc: 'The messages with an id or key. Without a topic, each call searches a part of all topics. With `by` and a topic, it gives all messages with a key or tag, in pages',
    role: 'viewer',
    granted: 'Get',
    input: strict({
      text: name,
      topic: optional(name),
      by: optional(oneOf('key', 'tag')),
      cursor: optional(text),
    }),
    answer: answers.messageHits,
    run: async (call, input) => {
      const key = ['search', input];
      return auditList(call, await call.reads.read(key, 0, () => searchMessages(call, input)));
    },
  }),
  route({
    method: 'GET',
    path: PLACE,
    doc: 'One message. A reader also gets the first 64 KiB of its body, decoded',
    role: 'viewer',
    granted: 'Get',
    input: strict({ ...placeFields, format: optional(oneOf(...answers.BODY_FORMATS)) }),
    answer: answers.message,
    run: async (call, { format, ...place }) => {
      const stored = await requireMessage(call, place);
      const hasBody = call.person.mayUse('reader', place.topic, 'Get');
      const message = hasBody ? await withPlainBody(call.connection, stored) : stored;
      auditRead(call, hasBody ? 'view-body' : 'view-messages', [place], place);
      const { bornTimestamp, bornHost, storeHost, reconsumeTimes } = message;
      return {
        ...summaryOf(message, hasBody),
        bornTimestamp,
        bornHost,
        storeHost,
        reconsumeTimes,
        priority: message.properties.get(PROPERTY.PRIORITY) ?? null,
        liteTopic: message.properties.get(PROPERTY.LITE_TOPIC) ?? null,
        trace: traceOf(message.properties, call.config.traceUrl),
        bodyError: message.bodyError ?? null,
        // A handler's error may quote the body.
        properties: Array.from(message.properties, ([key, value]) => ({ key, value })).filter(
          ({ key }) => hasBody || key !== PROPERTY.ERROR,
        ),
        body: hasBody ? viewOf(message.body, format) : null,
      };
    },
  }),
  route({
    method: 'GET',
    path: `${PLACE}/body`,
    doc: 'The whole body of a message as a file',
    role: 'reader',
    granted: 'Get',
    input: strict(placeFields),
    answer: 'download',
    holdsBodies: true,
    run: async (call, place) => {
      const stored = await requireMessage(call, place);
      const { body, bodyError, offsetMessageId } = await withPlainBody(call.connection, stored);
      auditRead(call, 'download-body', [place], place);
      const fileName = `${offsetMessageId}.${bodyError === undefined ? 'bin' : 'compressed'}`;
      return { contentType: 'application/octet-stream', fileName, body };
    },
  }),
  route({
    method: 'GET',
    path: `${PLACE}/life`,
    doc: 'What has happened to a message, and its state in each group',
    role: 'viewer',
    granted: 'Get',
    input: strict(placeFields),
    answer: answers.life,
    run: async (call, place) => {
      const { config, reads, summaries } = call;
      const message = await requireMessage(call, place);
      auditRead(call, 'view-life', [place]);
      const life = await reads.read(['life', place], 3000, () =>
        summaries.readLife(message, config),
      );
      const groups = life.groups.map(({ group, delivery }) => {
        const facts = Object.entries(delivery).filter(([, value]) => typeof value === 'number');
        return { group, state: delivery.state, facts: Object.fromEntries(facts) as {} };
      });
      return { ...life, groups };
    },
  }),
];

/** Links a message to its OpenTelemetry trace. Only a valid 32-digit trace id is put into the link. */
export function traceOf(properties: PropertyLookup, template: string) {
  const text = findContextText(properties) ?? '';
  const id = parseContext(text)?.traceId;
  if (id === undefined) return null;
  const isShown = template !== '' && isSampled(Buffer.from(text), 0, text.length, 1);
  return { id, url: isShown ? template.replaceAll('{traceId}', id) : null };
}
