import { expect, test } from 'vitest';
import {
  decodeRecords,
  formatProperties,
  PROPERTY,
  parseProperties,
} from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../../test/fakes/broker-world.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { topicOf } from '../../../test/simulation/life/group-client.ts';
import type { Broker } from '../../mod.ts';

type World = BrokerWorld & ReturnType<typeof toolsOf>;

const DAY_MS = 86_400_000;
const DLQ = '%DLQ%g';
const SMALL = ['cleanResourceInterval=1000', 'mappedFileSizeCommitLog=65536'];
/** Everything but the newest file goes within seconds. */
const EXPIRING = [
  ...SMALL,
  'fileReservedTime=0',
  `deleteWhen=${Array.from({ length: 24 }, (_, hour) => hour).join(';')}`,
];

function toolsOf(world: BrokerWorld) {
  const { ask, runtime } = world;
  let { broker } = world;
  const wait = (ms = 5000) => sleep(runtime.clock, ms);
  const send = (topic: string, body: string, properties: Record<string, string> = {}) => {
    const header = sendHeader({
      topic,
      properties: formatProperties(new Map(Object.entries(properties))),
    });
    return ask('SEND_MESSAGE', header, Buffer.from(body));
  };
  const createGroup = (groupName: string) =>
    ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, Buffer.from(JSON.stringify({ groupName })));
  const firstOf = async (topic: string): Promise<number> =>
    Number((await ask('GET_MIN_OFFSET', { topic, queueId: 0 })).fields['offset']);
  const letters = async (topic = DLQ) => {
    const { body } = await ask(
      'PULL_MESSAGE',
      pullHeader({ topic, queueOffset: await firstOf(topic) }),
    );
    return [...decodeRecords(body)];
  };
  return {
    wait,
    send,
    letters,
    firstOf,
    restart: async () => {
      broker = await world.restart();
      await wait(10);
      return broker;
    },
    texts: async (topic = DLQ) => (await letters(topic)).map(({ body }) => String(body).trim()),
    giveUp: async (bodies: readonly string[], group = 'g') => {
      await createGroup(group);
      for (const body of bodies) {
        const offset = logOffsetIn((await send('orders', body)).fields['msgId']);
        await ask('CONSUMER_SEND_MSG_BACK', { offset, group, delayLevel: -1 });
      }
    },
    /** As `dead-letter send` does for a letter that is still the first of its kind. */
    resend: async (text: string) => {
      const letter = (await letters()).find(({ body }) => String(body) === text);
      const { fields } = await send('orders', 'only for its id');
      const place = (letter?.logOffset ?? 0).toString(16).toUpperCase().padStart(16, '0');
      await send('orders', text, { UNIQ_KEY: `${fields['msgId']?.slice(0, -16)}${place}` });
    },
    consumeUpTo: async (commitOffset: number) => {
      await createGroup('repair');
      const place = { consumerGroup: 'repair', topic: DLQ, queueId: 0 };
      await ask('UPDATE_CONSUMER_OFFSET', { ...place, commitOffset });
    },
    /** Writes some files of other messages, which nobody waits for. */
    fill: async () => {
      for (let count = 0; count < 20; count++) await send('BenchmarkTest', 'o'.repeat(10_000));
      await wait(15_000);
    },
    waiting: () => valuesOf(broker, 'gantry_dead_letters_waiting'),
    dropped: () => valuesOf(broker, 'gantry_removed_unread_messages_total'),
    /** From now on the disk seems to have this size, and this share of it is used. */
    resize: (totalBytes: number, usedShare = 0) => {
      const { disk } = runtime;
      const space = disk.space.bind(disk);
      const freeBytes = totalBytes * (1 - usedShare);
      disk.space = (path) => ({ ...space(path), totalBytes, freeBytes, fillRatio: usedShare });
    },
  };
}

function logOffsetIn(offsetId = ''): number {
  return Number.parseInt(offsetId.slice(-16), 16);
}

/** By consumer group. */
function valuesOf(broker: Broker | undefined, metric: string): Record<string, number> {
  const family = [...(broker?.registry.families() ?? [])].find(({ name }) => name === metric);
  const samples = [...(family?.samples() ?? [])];
  return Object.fromEntries(samples.map(({ labels, value }) => [labels['consumer_group'], value]));
}

function withLetters(settings: readonly string[], body: (world: World) => Promise<void>) {
  return withBroker(settings, (world) => body({ ...world, ...toolsOf(world) }));
}

test('waiting letters outlast their files and restarts, each once, and keep no file', () =>
  withLetters(EXPIRING, async ({ dropped, fill, firstOf, giveUp, letters, restart, waiting }) => {
    await giveUp(['a', 'b']);
    const [original] = await letters();
    await fill();
    expect(await firstOf('orders')).toBe(2);
    await restart();
    await fill();
    expect(await firstOf('BenchmarkTest')).toBeGreaterThan(20);
    const kept = await letters();
    expect(kept.map(({ body }) => String(body))).toEqual(['a', 'b']);
    const [time, id] =
      parseProperties(kept[0]?.properties as Buffer)
        .get(PROPERTY.FIRST_LETTER)
        ?.split(' ') ?? [];
    expect([Number(time), logOffsetIn(id)]).toEqual([
      original?.storeTimestamp,
      original?.logOffset,
    ]);
    expect([waiting(), dropped()]).toEqual([{ g: 2 }, {}]);
  }));

test('an original that is still in the log is not served beside its copy', () =>
  withLetters([...SMALL, 'fileReservedTime=0', 'deleteWhen=25'], async (world) => {
    await world.giveUp(['a']);
    const offset = (await world.letters())[0]?.logOffset ?? -1;
    await world.fill();
    await world.restart();
    expect(await world.firstOf('orders')).toBe(0);
    expect(await world.texts()).toEqual(['a']);
    expect((await world.ask('VIEW_MESSAGE_BY_ID', { offset })).code).not.toBe(0);
  }));

test('a resent letter waits no longer, and goes with its file', () =>
  withLetters(EXPIRING, async ({ dropped, fill, giveUp, resend, texts, wait, waiting }) => {
    await giveUp(['a', 'b', 'c']);
    await resend('a');
    await resend('c');
    await wait();
    expect(waiting()).toEqual({ g: 1 });
    await fill();
    expect([await texts(), waiting(), dropped()]).toEqual([['b'], { g: 1 }, {}]);
  }));

test('a group that consumes the letters handles them, and gets none twice', () =>
  withLetters(EXPIRING, async ({ ask, consumeUpTo, fill, giveUp, wait, waiting }) => {
    await giveUp(['a', 'b']);
    await consumeUpTo(1);
    await fill();
    expect(waiting()).toEqual({ g: 1 });
    expect((await ask('GET_MAX_OFFSET', { topic: DLQ, queueId: 0 })).fields['offset']).toBe('2');
    await consumeUpTo(2);
    await wait();
    expect(waiting()).toEqual({});
  }));

test('a letter is dropped and counted after 30 days', () =>
  withLetters(EXPIRING, async ({ dropped, fill, giveUp, runtime, send, texts, waiting }) => {
    await giveUp(['new']);
    for (const days of [31, 29]) {
      const first = `${runtime.clock.wallMs() - days * DAY_MS} ${String(days).padStart(32, '0')}`;
      await send(DLQ, `${days} days`, { [PROPERTY.FIRST_LETTER]: first });
    }
    await fill();
    expect([await texts(), waiting(), dropped()]).toEqual([['new', '29 days'], { g: 2 }, { g: 1 }]);
  }));

test('above 5 % of the disk, the group with the most letters loses its first ones', () =>
  withLetters(EXPIRING, async ({ dropped, fill, giveUp, resize, texts }) => {
    resize(20 * 19_000);
    await giveUp(['x'.padEnd(3000)], 'modest');
    await giveUp(['a', 'b', 'c', 'd', 'e', 'f'].map((text) => text.padEnd(3000)));
    await fill();
    expect([await texts('%DLQ%modest'), await texts()]).toEqual([['x'], ['c', 'd', 'e', 'f']]);
    expect(dropped()).toEqual({ g: 2 });
  }));

test('a filling disk moves letters early, but drops none before the retention time has ended', () =>
  withLetters(SMALL, async ({ ask, dropped, fill, firstOf, giveUp, resize, texts, wait }) => {
    await giveUp(['a', 'b'].map((text) => text.padEnd(3000)));
    await ask('DELETE_TOPIC_IN_BROKER', { topic: 'orders' });
    await fill();
    resize(20 * 4000, 0.87);
    await wait(30_000);
    // The letters exceed their share of this disk, and still do not keep its oldest file.
    expect(await firstOf(DLQ)).toBeGreaterThan(0);
    expect(await firstOf('BenchmarkTest')).toBeGreaterThan(0);
    expect([await texts(), dropped()]).toEqual([['a', 'b'], {}]);
  }));

test("the topic's own retention time stays exact, and its unhandled letters are counted", () =>
  withLetters([], async ({ ask, dropped, giveUp, resend, texts, wait, waiting }) => {
    await giveUp(['a', 'b', 'c']);
    await resend('b');
    const attributes = '+retention.hours=1';
    await ask('UPDATE_AND_CREATE_TOPIC', topicOf(DLQ, attributes));
    await wait(3_700_000);
    expect([await texts(), waiting(), dropped()]).toEqual([[], {}, { g: 2 }]);
  }));

test('deleting the topic ends the wait', () =>
  withLetters(EXPIRING, async ({ ask, dropped, fill, giveUp, texts, waiting }) => {
    await giveUp(['a']);
    await fill();
    await ask('DELETE_TOPIC_IN_BROKER', { topic: DLQ });
    expect(waiting()).toEqual({});
    await giveUp(['b']);
    await fill();
    expect([await texts(), waiting(), dropped()]).toEqual([['b'], { g: 1 }, {}]);
  }));

test('a new master has the letter once, and goes on keeping it', async () => {
  const group = await Group.ofThree();
  const lettersOf = async () => {
    const place = { topic: DLQ, queueId: 0 };
    const [first, end] = [
      await group.answerOf('GET_MIN_OFFSET', place),
      await group.answerOf('GET_MAX_OFFSET', place),
    ].map((answer) => Number(answer?.fields['offset']));
    return { hasMoved: Number(first) > 0, count: Number(end) - Number(first) };
  };
  await group.codeOf('UPDATE_AND_CREATE_TOPIC', topicOf(DLQ));
  await group.send(DLQ);
  await group.forget();
  expect(await lettersOf()).toEqual({ hasMoved: true, count: 1 });
  group.master.kill();
  await group.simulation.run(60_000);
  await group.forget();
  expect(await lettersOf()).toEqual({ hasMoved: true, count: 1 });
  expect(valuesOf(group.brokerOn(group.master), 'gantry_dead_letters_waiting')).toEqual({ g: 1 });
});
