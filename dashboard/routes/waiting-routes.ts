/** The routes for messages that are not in their topic yet: delayed ones and open transactions. */
import { listDelayed, listTransactions } from '../../admin/mod.ts';
import { isRetryTopic } from '../../protocol/mod.ts';
import * as answers from '../api/answers/messages.ts';
import { type Route, route } from '../api/route.ts';
import { name, oneOf, optional, strict } from '../api/shapes.ts';

const ROWS_MAX = 200;
/** Each read goes through a whole system topic. */
const KEEP_MS = 5000;

export const waitingRoutes: readonly Route[] = [
  route({
    method: 'GET',
    path: '/delayed',
    doc: 'The delayed messages, or the retries, that are due first',
    role: 'viewer',
    input: strict({ topic: optional(name), kind: optional(oneOf('messages', 'retries')) }),
    answer: answers.delayedList,
    run: async ({ connection, person, reads }, { topic, kind }) => {
      const accepts = (one: string): boolean =>
        (topic !== undefined || isRetryTopic(one) === (kind === 'retries')) &&
        person.may('viewer', one);
      const key = ['delayed', topic, kind, person.hasEverywhere('viewer') || person.grants];
      const { messages } = await reads.read(key, KEEP_MS, () =>
        listDelayed(connection, { topic, accepts, count: ROWS_MAX + 1 }),
      );
      return { messages: messages.slice(0, ROWS_MAX), hasMore: messages.length > ROWS_MAX };
    },
  }),
  route({
    method: 'GET',
    path: '/transactions',
    doc: 'The oldest transactions that are open, or that brokers have given up',
    role: 'viewer',
    input: strict({ topic: optional(name), state: optional(oneOf('open', 'given up')) }),
    answer: answers.transactionList,
    run: async ({ connection, person, reads }, { topic, state = 'open' }) => {
      const all = await reads.read(['transactions', state], KEEP_MS, () =>
        listTransactions(connection, state),
      );
      const wanted = all.filter(
        (one) => one.topic === (topic ?? one.topic) && person.may('viewer', one.topic),
      );
      return { messages: wanted.slice(0, ROWS_MAX), hasMore: wanted.length > ROWS_MAX };
    },
  }),
];
