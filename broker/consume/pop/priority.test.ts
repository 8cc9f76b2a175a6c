/** How priorities choose the queue of a message, and the order in which pops read the queues. */
import { expect, test } from 'vitest';
import { subscriptionGroupConfig } from '../../../protocol/bodies/mod.ts';
import { formatProperties, PROPERTY } from '../../../protocol/mod.ts';
import { sendHeader } from '../../../test/fakes/broker-world.ts';
import { type PopWorld, withPop } from '../../../test/fakes/pop-world.ts';

const TYPE = '+message.type=PRIORITY';

const withPriority = (priority: string, more: Record<string, string> = {}) => ({
  properties: formatProperties(new Map(Object.entries({ [PROPERTY.PRIORITY]: priority, ...more }))),
});

/** Each digit is a message with that priority. */
async function sendDigits({ send }: PopWorld, digits: string): Promise<void> {
  for (const digit of digits) await send(digit, withPriority(digit));
}

async function popOneByOne({ popClient }: PopWorld, count: number, fields = {}): Promise<string> {
  let texts = '';
  while (texts.length < count) {
    texts += (await popClient.texts({ maxMsgNums: 1, ...fields }))[0] ?? '-';
  }
  return texts;
}

test.each(['SEND_MESSAGE', 'SEND_MESSAGE_V2'] as const)(
  '%s stores a message in the queue of its priority, and names that queue',
  (name) =>
    withPop([], async ({ ask, popClient, setQueues }) => {
      await setQueues(4);
      const rows: [Parameters<typeof withPriority>, queueId: number, kept?: string][] = [
        [['0'], 0, '0'],
        [['2'], 2, '2'],
        [['2147483647'], 3, '2147483647'],
        [['2147483648'], 1, '2147483648'],
        [['-1'], 1, '-1'],
        [['high'], 1, 'high'],
        [['2', { [PROPERTY.SHARDING_KEY]: 'k' }], 1],
        [['2', { [PROPERTY.TIMER_DELAY_MS]: '1500' }], 1],
      ];
      for (const [priority, queueId, kept] of rows) {
        const header = sendHeader({ queueId: 1, ...withPriority(...priority) });
        const { fields } = await ask(name, header, Buffer.from('m'));
        const [popped] = await popClient.pop({ pollTime: 5000, invisibleTime: 999_000 });
        expect([fields['queueId'], popped?.handle.queueId]).toEqual([String(queueId), queueId]);
        expect(popped?.properties.get(PROPERTY.PRIORITY)).toBe(kept);
      }
    }),
);

test.each([
  [true, '3932211000'],
  [false, '0001122393'],
])(
  'pops take the highest priority first, and equal ones in order (ascending: %s)',
  (isAscending, order) =>
    withPop([`priorityOrderAsc=${isAscending}`], async (world) => {
      await world.setQueues(4, TYPE);
      await sendDigits(world, '0312091023');
      expect(await popOneByOne(world, 10)).toBe(order);
      expect((await world.popClient.texts({ consumerGroup: 'all' })).join('')).toBe(order);
    }),
);

test.each([
  { why: 'the factor 100', factor: '100', low: [0, 0] },
  { why: 'the factor 50', factor: '50', low: [10, 45] },
  { why: 'the factor 0', factor: '0', low: [35, 65] },
  { why: 'a topic of another type', type: '', low: [35, 65] },
])('the share of pops that begin anywhere follows $why', ({ factor = '100', type = TYPE, low }) =>
  withPop([], async (world) => {
    await world.setQueues(2, type);
    const attributes = new Map([['+priority.factor', factor]]);
    const group = { ...subscriptionGroupConfig.fallback(), groupName: 'g', attributes };
    await world.ask(
      'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP',
      {},
      subscriptionGroupConfig.encode(group),
    );
    await sendDigits(world, '01'.repeat(100));
    const { length } = (await popOneByOne(world, 100)).replaceAll('1', '');
    expect(length).toBeGreaterThanOrEqual(low[0] as number);
    expect(length).toBeLessThanOrEqual(low[1] as number);
  }),
);

test.each([
  [[], '1023'],
  [['useSeparateRetryQueue=true'], '1320'],
  [['useSeparateRetryQueue=true', 'popFromRetryProbabilityForPriority=100'], '3201'],
])('retries come after new messages and share a queue, unless %j', (settings, order) =>
  withPop(settings, async (world) => {
    await world.setQueues(4, TYPE);
    await sendDigits(world, '023');
    for (const [index, queueId] of [0, 2, 3].entries()) {
      await world.popClient.pop({ invisibleTime: 500 + index, queueId });
    }
    await world.wait(1000);
    await sendDigits(world, '1');
    expect(await popOneByOne(world, 4)).toBe(order);
  }),
);

test('a retry topic grows with its topic, and its new queues are there after a restart', () =>
  withPop(['useSeparateRetryQueue=true'], async (world) => {
    for (const queues of [2, 6]) {
      await world.setQueues(queues, TYPE);
      await sendDigits(world, String(queues - 1));
      await world.popClient.pop({ invisibleTime: 0, maxMsgNums: 1 });
      await world.wait(500);
    }
    await world.restart();
    expect(await world.popClient.pop()).toMatchObject([
      { text: '5', retries: 1, handle: { queueId: 5 } },
      { text: '1', retries: 1, handle: { queueId: 1 } },
    ]);
  }));

test('a pop that cannot take all of a priority takes nothing of lower ones', () =>
  withPop(['maxTransferCountOnMessageInMemory=2'], async (world) => {
    await world.setQueues(2, TYPE);
    await sendDigits(world, '0111');
    expect(await world.popClient.texts()).toEqual(['1', '1']);
    expect(await world.popClient.texts()).toEqual(['1', '0']);
  }));
