/** What POP stores, and how that works with retention, backups and the requests of operators. */
import { expect, test, vi } from 'vitest';
import { consumerOffsetTable } from '../../../protocol/bodies/mod.ts';
import {
  decodeRecords,
  POP_JOURNAL_TOPIC,
  parseProperties,
  REVIVE_GROUP,
  reviveTopic,
  TIMER_TOPIC,
} from '../../../protocol/mod.ts';
import { readText, replaceFile } from '../../../runtime/mod.ts';
import { pullHeader, STORE, sendHeader, withBroker } from '../../../test/fakes/broker-world.ts';
import { type PopWorld, popClientOf, type Three, withPop } from '../../../test/fakes/pop-world.ts';
import { backUp, restore } from '../../mod.ts';
import { findLastRecord } from './journal.ts';

const REVIVE = reviveTopic('DefaultCluster');
const queue = { consumerGroup: 'g', topic: 'orders', queueId: 0 };

async function committed({ ask }: PopWorld, key = 'orders@g'): Promise<number | undefined> {
  const { body } = await ask('GET_ALL_CONSUMER_OFFSET', {});
  return consumerOffsetTable.decode(body).offsetTable.get(key)?.get(0);
}

test('revive notes have the format of RocketMQ, and its progress stays before open checkpoints', () =>
  withPop(['reviveQueueNum=1'], async (world) => {
    const { ask, popClient, send, wait } = world;
    await send('abc');
    const [a] = (await popClient.pop()) as Three;
    await wait(1000);
    await popClient.ack(a);
    await wait(8900);
    expect(await committed(world, `${REVIVE}@${REVIVE_GROUP}`)).toBeUndefined();
    await wait(5000);
    expect(await committed(world, `${REVIVE}@${REVIVE_GROUP}`)).toBe(2);
    const notes = [
      ...decodeRecords((await ask('PULL_MESSAGE', pullHeader({ topic: REVIVE }))).body),
    ];
    const pt = a.handle.popMs;
    expect(notes.map(({ body }) => body.toString())).toEqual([
      `{"bm":0,"bn":"broker-a","c":"g","d":[0,1,2],"it":10000,"n":3,"pt":${pt},"q":0,"reviveTime":${pt + 10_000},"ro":0,"so":0,"t":"orders"}`,
      `{"ao":0,"bn":"broker-a","c":"g","pt":${pt},"q":0,"so":0,"t":"orders"}`,
      `{"ao":-1,"aol":[1,2],"bn":"broker-a","c":"g","pt":${pt},"q":0,"so":0,"t":"orders"}`,
    ]);
    expect(
      notes.map(({ properties }) => Object.fromEntries(parseProperties(properties))),
    ).toMatchObject([
      { TAGS: 'ck', TIMER_DELIVER_MS: `${pt + 9000}`, UNIQ_KEY: `orders@0@0@g@${pt}@broker-a@ck` },
      { TAGS: 'ack', TIMER_DELIVER_MS: `${pt + 10_000}` },
      { TAGS: 'bAck' },
    ]);
  }));

test('order locks and request modes are saved in the files of RocketMQ', () =>
  withPop([], async ({ ask, popClient, restart, runtime, send }) => {
    const mode = '{"consumerGroup":"g","mode":"POP","popShareQueueNum":3,"topic":"orders"}';
    await ask('SET_MESSAGE_REQUEST_MODE', {}, Buffer.from(mode));
    await send('abc');
    await popClient.pop({ order: true, maxMsgNums: 1, invisibleTime: 0 });
    const [a] = (await popClient.pop({ order: true, attemptId: 'abc' })) as Three;
    await popClient.ack(a);
    await restart();
    const pt = a.handle.popMs;
    const file = (name: string) =>
      readText(runtime.disk, `${STORE}/config/${name}.json`).replace(
        /,"gantryChecksum":"[^"]+"/,
        '',
      );
    expect(file('consumerOrderInfo')).toBe(
      `{"table":{"orders@g":{0:{"a":"abc","cm":1,"i":10000,"l":${pt},"o":[0,1,2],"oc":{0:1},"popTime":${pt}}}}}`,
    );
    const modes = `{"messageRequestModeMap":{"orders":{"g":${mode}}}}`;
    // RocketMQ skips the version, which ties the file to the lines with later changes.
    expect(file('messageRequestMode').replace(/"dataVersion":\{.*?\},/, '')).toBe(modes);
    expect((await ask('GET_ALL_MESSAGE_REQUEST_MODE', {})).body.toString()).toBe(modes);
  }));

test('an offset is committed only when its checkpoint is confirmed', () =>
  withPop([], async (world) => {
    const { broker, popClient, send, wait } = world;
    await send('ab');
    broker.store.confirmBy(() => 0);
    await popClient.pop();
    await wait(3000);
    expect(await committed(world)).toBeUndefined();
    broker.store.confirmBy(({ writtenEnd }) => writtenEnd);
    await wait(1000);
    expect(await committed(world)).toBe(2);
  }));

test('checkpoints that a Java master wrote after ours are taken over, and bad ones are skipped', () =>
  withPop([], async ({ broker, popClient, runtime, send, wait }) => {
    await send('abc');
    await popClient.ackAll(await popClient.pop());
    const pt = runtime.clock.wallMs();
    const note = { bm: 1, c: 'g', it: 5000, n: 2, pt, q: 0, so: 0, t: 'orders' };
    const notes = [note, { ...note, q: -1 }, { ...note, so: 99, n: 2 ** 30 }, 'nonsense'];
    const properties = `TAGS\u0001ck\u0002TIMER_DELIVER_MS\u0001${pt + 4000}\u0002`;
    await wait(1000);
    await send(
      notes.map((one) => JSON.stringify(one)),
      { topic: REVIVE, properties },
    );
    broker.role.become(1);
    broker.role.become(0);
    expect(await popClient.texts({ pollTime: 6000 })).toEqual(['b']);
  }));

test('producers cannot send to the journal', () =>
  withPop([], async ({ ask }) => {
    const { code } = await ask(
      'SEND_MESSAGE',
      sendHeader({ topic: POP_JOURNAL_TOPIC }),
      Buffer.from('{}'),
    );
    expect(code).toBe(16);
  }));

test('a start reads only the end of the journal, which has all open checkpoints', () =>
  withPop([], async ({ broker, popClient, progress, restart, send, wait }) => {
    await send('a'.repeat(600));
    for (let count = 0; count < 600; count++) {
      await popClient.pop({ maxMsgNums: 1, invisibleTime: 3_600_000 });
    }
    await wait(610_000);
    expect(findLastRecord(broker.store)?.from).toBeGreaterThan(600);
    await restart();
    expect(await popClient.pop()).toEqual([]);
    expect(await progress()).toEqual({ lag: 600, inflight: 600 });
  }));

test('retention keeps a message until it is acknowledged', () => {
  const hours = Array.from({ length: 24 }, (_, hour) => hour).join(';');
  return withPop(
    ['fileReservedTime=0', `deleteWhen=${hours}`, 'mappedFileSizeCommitLog=65536'],
    async ({ popClient, restart, send, wait }) => {
      await send('a');
      await send(Array(20).fill('o'.repeat(10_000)), { topic: 'others' });
      await popClient.pop({ invisibleTime: 700_000 });
      const { store } = await restart();
      await wait(701_000);
      const again = await popClient.pop();
      expect(again).toMatchObject([{ text: 'a' }]);
      await popClient.ackAll(again);
      await wait(620_000);
      expect(store.minOffset).toBeGreaterThan(0);
    },
  );
});

test.each([0, 6000])('a backup has the pops and acknowledgements of %i ms before', async (ms) => {
  const chunks: Buffer[] = [];
  await withPop([], async ({ popClient, runtime, send, wait }) => {
    await send('abc');
    await popClient.ackAll((await popClient.pop()).slice(1));
    await wait(ms);
    for (const chunk of backUp(runtime.disk, STORE)) chunks.push(Buffer.from(chunk));
  });
  async function* archive(): AsyncGenerator<Buffer> {
    yield* chunks;
  }
  await withBroker(
    [],
    async (world) => {
      expect(await popClientOf(world).pop({ pollTime: 30_000 })).toMatchObject([
        { text: 'a', retries: 1 },
      ]);
    },
    1,
    async (disk) => {
      await restore(disk, STORE, archive());
    },
  );
});

test.each([false, true])('a reset replaces what is in flight (ordered: %s)', (order) =>
  withPop([], async ({ ask, popClient, restart, send, wait }) => {
    await send('abc');
    await popClient.pop({ order });
    const waiting = popClient.pop({ order, pollTime: 2000 });
    await wait(300);
    await ask('INVOKE_BROKER_TO_RESET_OFFSET', {
      ...queue,
      group: 'g',
      offset: 1,
      timestamp: 0,
      isForce: true,
    });
    expect(await waiting).toMatchObject([{ text: 'b' }, { text: 'c' }]);
    await popClient.ackAll(await waiting);
    await restart();
    expect(await popClient.pop({ order, pollTime: 30_000 })).toEqual([]);
  }),
);

test('a group that pulls in between goes on from its committed offset', () =>
  withPop([], async ({ ask, popClient, restart, send, wait }) => {
    await send('abc');
    await popClient.pop({ maxMsgNums: 1 });
    await wait(1000);
    await ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 2 });
    await restart();
    expect(await popClient.texts()).toEqual(['c']);
  }));

test.each([
  ['DELETE_TOPIC_IN_BROKER', { topic: 'orders' }, 17, 'x'],
  ['DELETE_SUBSCRIPTIONGROUP', { groupName: 'g', cleanOffset: true }, 26, 'abx'],
] as const)('%s ends polls and removes checkpoints and retries', (name, header, code, texts) =>
  withPop([], async ({ ask, popClient, restart, send, wait }) => {
    await send('ab');
    const [a] = (await popClient.pop()) as Three;
    await popClient.change(a, 0);
    await popClient.pop({ pollTime: 1000 });
    const waiting = popClient.ask({ pollTime: 5000 });
    await wait(1000);
    await ask(name, header);
    expect((await waiting).code).toBe(code);
    expect((await ask('GET_TOPIC_CONFIG', { topic: '%RETRY%g_orders' })).code).toBe(17);
    await restart();
    await send('x');
    await wait(20_000);
    expect((await popClient.texts()).join('')).toBe(texts);
  }),
);

test('the broker tells how many messages POP groups still need, apart from its notes', () =>
  withPop([], async ({ ask, broker, popClient, send, wait }) => {
    const info = async () =>
      JSON.parse((await ask('GET_BROKER_RUNTIME_INFO', {})).body.toString()).table;
    await send('abcd');
    await popClient.ackAll(await popClient.pop({ maxMsgNums: 1 }));
    await wait(1000);
    expect(broker.store.topic(TIMER_TOPIC).queue(0).maxOffset).toBe(0);
    const popped = await popClient.pop({ maxMsgNums: 2 });
    await wait(1000);
    expect(await info()).toMatchObject({ popUnackedMessages: '3' });
    await popClient.ackAll(popped);
    await wait(1000);
    expect(await info()).toMatchObject({
      popUnackedMessages: '1',
      popTimerNotes: '2',
      timerCongestNum: '2',
    });
  }));

test('without a writable log a reset is refused, and a deleted topic still starts anew', () =>
  withPop([], async ({ ask, broker, popClient, restart, send, wait }) => {
    await send('abc');
    await popClient.ackAll(await popClient.pop());
    await wait(1000);
    broker.store.fence(true);
    const reset = { ...queue, group: 'g', offset: 1, timestamp: 0, isForce: true };
    expect((await ask('INVOKE_BROKER_TO_RESET_OFFSET', reset)).code).toBe(14);
    await ask('DELETE_TOPIC_IN_BROKER', { topic: 'orders' });
    await restart();
    await wait(1000);
    await send('vwxyz');
    expect(await popClient.pop()).toHaveLength(5);
  }));

test('an order lock outlasts the commit of a pull, but not a day without consumers', () =>
  withPop([], async ({ ask, broker, popClient, send, wait, wallClock }) => {
    await send('ab');
    await popClient.pop({ order: true });
    await ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 1 });
    expect(await popClient.pop({ order: true })).toEqual([]);
    const { writtenEnd } = broker.store;
    wallClock.offsetMs += 86_400_000;
    await wait(610_000);
    expect(findLastRecord(broker.store)?.neededFrom).toBeGreaterThanOrEqual(writtenEnd);
  }));

test('an offset that RocketMQ has set back counts more than the journal', () =>
  withPop([], async ({ broker, popClient, restart, runtime, send }) => {
    await send('abc');
    await popClient.ackAll(await popClient.pop());
    // A note without the timer shows that RocketMQ was here.
    await send(['{}'], { topic: REVIVE });
    await broker.close();
    const path = `${STORE}/config/consumerOffset.json`;
    const table = consumerOffsetTable.decode(Buffer.from(readText(runtime.disk, path)));
    const offsetTable = new Map(table.offsetTable)
      .set('orders@g', new Map([[0, 1]]))
      .set(`${REVIVE}@${REVIVE_GROUP}`, new Map());
    replaceFile(
      runtime.disk,
      path,
      consumerOffsetTable.encode({ ...table, offsetTable }).toString(),
    );
    await restart();
    expect(await popClient.texts()).toEqual(['b', 'c']);
  }));

test('a damaged queue delays only its own retries, and commits during a load count', () =>
  withPop([], async ({ ask, broker, popClient, send, wait }) => {
    await send('a', { queueId: 1 });
    await popClient.pop({ invisibleTime: 1000 });
    await send('b');
    await popClient.pop({ invisibleTime: 2000 });
    const isIntact = vi
      .spyOn(broker.store, 'isIntact')
      .mockImplementation(({ queueId }) => queueId === 0);
    expect(await popClient.texts({ pollTime: 3000 })).toEqual(['b']);
    isIntact.mockReturnValue(false);
    broker.role.become(1);
    broker.role.become(0);
    await wait(100);
    await ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 0 });
    isIntact.mockRestore();
    expect(await popClient.pop()).toMatchObject([{ text: 'b', retries: 0 }]);
    expect(await popClient.texts({ pollTime: 6000 })).toEqual(['a']);
  }));
