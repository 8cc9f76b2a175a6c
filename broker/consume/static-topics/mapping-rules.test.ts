import { expect, test } from 'vitest';
import {
  type LogicQueueMappingItem,
  type TopicQueueMappingDetail,
  topicQueueMappingDetail,
} from '../../../protocol/bodies/mod.ts';
import { acceptMapping } from './mapping-rules.ts';

type Part = Partial<LogicQueueMappingItem>;

/** A mapping with one logical queue. */
function mapping(epoch: number, ...parts: readonly Part[]): TopicQueueMappingDetail {
  const chain = parts.map((part, gen) => ({
    gen,
    bname: 'a',
    queueId: gen,
    logicOffset: 100 * gen,
    startOffset: 0,
    endOffset: -1,
    timeOfStart: -1,
    timeOfEnd: -1,
    ...part,
  }));
  const empty = topicQueueMappingDetail.fallback();
  return { ...empty, topic: 'T', epoch, hostedQueues: new Map([[0, chain]]) };
}

const known = mapping(5, {}, { logicOffset: -1 });

test.each<[string, TopicQueueMappingDetail]>([
  ['the same mapping again', known],
  ['the first offset of the last part', mapping(5, {}, {})],
  ['another part', mapping(6, {}, {}, { bname: 'b' })],
  ['a queue without its expired first part', mapping(6, { gen: 1, queueId: 1, logicOffset: 100 })],
])('accepted: %s', (_what, next) => {
  expect(acceptMapping(known, next, false).hostedQueues).toEqual(next.hostedQueues);
});

test('a newer mapping keeps the queues that only the older one has', () => {
  const next = { ...mapping(6), hostedQueues: new Map() };
  expect(acceptMapping(known, next, false).hostedQueues).toEqual(known.hostedQueues);
});

test.each<[string, TopicQueueMappingDetail]>([
  ['epoch 4 is older than the known one, 5', mapping(4, {}, {})],
  ['scope is "x", expected "__global__"', { ...mapping(6, {}, {}), scope: 'x' }],
  ['queue 0 is missing', { ...known, hostedQueues: new Map() }],
  ['queue 0 has another last part', mapping(5, {}, {}, {})],
  ['queue 0 has another place or another first offset for gen 0', mapping(6, { bname: 'b' }, {})],
  [
    'queue 0 has another place or another first offset for gen 0',
    mapping(6, { logicOffset: 7 }, {}),
  ],
  ['queue 0 has no part with a logicOffset', mapping(6)],
  ['queue 0 has a part with a gen, queueId or startOffset below 0', mapping(6, { queueId: -1 })],
  ['queue 0 has gen 1 before gen 1', mapping(6, { gen: 1 }, {})],
  ['queue 0 has a logicOffset below 0 in a part that is not', mapping(6, { logicOffset: -1 }, {})],
  [
    'queue 0 has a part from 100 on, but the one before it ends',
    mapping(6, { endOffset: 100 }, {}),
  ],
  ['queue 0 has a part that ends at 3', mapping(6, { startOffset: 4, endOffset: 3 }, {})],
])('refused: %s', (problem, next) => {
  const message = `Cannot map the queues of topic T: ${problem}`;
  expect(() => acceptMapping(known, next, false)).toThrow(message);
});
