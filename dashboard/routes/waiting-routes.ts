/** The routes for messages that are not in their topic yet: delayed messages and open transactions. */

import { name, oneOf, optional, strict } from '../../admin/shapes/mod.ts';
import { isRetryTopic, reviveTopic } from '../../protocol/mod.ts';
import * as answers from '../api/answers/messages.ts';
import { auditTopics } from './audited-reads.ts';
import { gapsOf, type Route, route } from './route.ts';

const ROWS_MAX = 200;
/** The read is limited, because a timer topic also holds delivered messages, possibly millions. */
const TIMER_READS_MAX = 100_000;
const LEVEL_READS_MAX = 50_000;
const KEEP_MS = 5000;

export const waitingRoutes: readonly Route[] = [
  route({
    method: 'GET',
    path: '/delayed',
    doc: 'The delayed messages, or the retries, that are due first',
    role: 'viewer',
    input: strict({ topic: optional(name), kind: optional(oneOf('messages', 'retries')) }),
    answer: answers.delayedList,
    run: async (call, { topic, kind }) => {
      const { reads, summaries } = call;
      const gaps = gapsOf(call);
      const accepts = (one: string): boolean =>
        (topic !== undefined || isRetryTopic(one) === (kind === 'retries')) &&
        // Skips the revive topic, in which brokers track popped messages.
        !one.startsWith(reviveTopic(''));
      const key = ['delayed', topic, kind, gaps.length];
      const { messages, isCut } = await reads.read(key, KEEP_MS, () =>
        summaries.listDelayed({
          topic,
          accepts,
          count: ROWS_MAX + 1,
          levelReadsMax: LEVEL_READS_MAX,
          timerReadsMax: TIMER_READS_MAX,
        }),
      );
      auditTopics(call, 'view-delayed', messages.slice(0, ROWS_MAX));
      return {
        messages: messages.slice(0, ROWS_MAX),
        hasMore: messages.length > ROWS_MAX,
        isCut,
        gaps,
      };
    },
  }),
  route({
    method: 'GET',
    path: '/transactions',
    doc: 'The oldest transactions that are open, or that brokers have given up',
    role: 'viewer',
    input: strict({ topic: optional(name), state: optional(oneOf('open', 'given up')) }),
    answer: answers.transactionList,
    run: async (call, { topic, state = 'open' }) => {
      const { reads, summaries } = call;
      const gaps = gapsOf(call);
      const { isCut, messages: all } = await reads.read(
        ['transactions', state, gaps.length],
        KEEP_MS,
        () => summaries.listTransactions(state),
      );
      const wanted = all.filter((one) => one.topic === (topic ?? one.topic));
      auditTopics(call, 'view-transactions', wanted.slice(0, ROWS_MAX));
      return {
        messages: wanted.slice(0, ROWS_MAX),
        hasMore: wanted.length > ROWS_MAX,
        isCut,
        gaps,
      };
    },
  }),
];
