import { describe, expect, test } from 'vitest';
import { LIGHT_JOURNAL_TOPIC, PROPERTY } from '../../protocol/mod.ts';
import { seeds } from '../../test/simulation/seeds.ts';
import { DrivenStore } from '../../test/stores/driven-store.ts';
import { logOffset } from '../log/offsets.ts';
import { encodeJournal, type JournalChange } from './light-changes.ts';

const NAMES = ['%LMQ%a', '%LMQ%b', '%LMQ%bb', '%LMQ%c'];
const GUARD = 'batchconsumequeue/%LMQ%stop_Gantry_with_a_higher_lightQueuesExportedMax_first';

interface Logged {
  readonly start: number;
  readonly end: number;
  readonly changes: readonly (JournalChange | readonly ['message', string, string, 0])[];
}

/** A store, and a plain model of its light queues. */
class LightStore extends DrivenStore {
  logged: Logged[] = [];
  #count = 0;

  constructor(seed = 1) {
    const options = { hasLightQueues: true, checkpointIntervalMs: 300, reservedHours: 0 };
    super({ ...options, isIndexed: false, cleanIntervalMs: 1e9, policy: {} }, {}, seed);
  }

  send(...names: string[]): void {
    const body = `m${this.#count++}`;
    const properties = { [PROPERTY.INNER_MULTI_DISPATCH]: names.join(',') };
    const start = this.append({ body, properties }).logOffset;
    const changes = names.map((name) => ['message', name, body, 0] as const);
    this.logged.push({ start, end: this.store.appendedEnd, changes });
  }

  journal(...changes: JournalChange[]): void {
    const message = { topic: LIGHT_JOURNAL_TOPIC, body: encodeJournal(changes).toString() };
    this.logged.push({
      start: this.append(message).logOffset,
      end: this.store.appendedEnd,
      changes,
    });
  }

  /** The model forgets what the log has lost at its end. */
  followLog(): void {
    this.logged = this.logged.filter(({ end }) => end <= this.store.appendedEnd);
  }

  /** One line for each queue: its end, its messages from `offset` on, and its groups. */
  actual(offset = 0, count = 1e6): string[] {
    const queues = [...this.store.light.list('')].flat();
    const lines = queues.map((queue) => {
      const entries = queue.read(offset, count);
      const messages = entries.map(
        (entry) => `${entry.queueOffset}:${this.bodyAt(entry.logOffset)}`,
      );
      return lineOf(queue.name, queue.minOffset, queue.maxOffset, [messages, queue.listOffsets()]);
    });
    return lines.sort();
  }

  expected(offset = 0, count = 1e6): string[] {
    const lines = Array.from(this.#replay(), ([name, { groups, messages }]) => {
      const minOffset = messages.filter(({ start }) => start < this.store.minOffset).length;
      const texts = messages.map(({ body }, at) => `${at}:${body}`);
      const read = texts.slice(Math.max(offset, minOffset)).slice(0, count);
      return lineOf(name, minOffset, messages.length, [read, [...groups]]);
    });
    return lines.sort();
  }

  exportsUpTo(queuesMax: number): void {
    const lightExport = { queuesMax, writeOffsets: () => undefined };
    Object.assign(this.options.policy ?? {}, { lightExport });
  }

  has(path: string): boolean {
    return this.runtime.disk.exists(`${this.options.folder}/${path}`);
  }

  #replay() {
    type Queue = { messages: { start: number; body: string }[]; groups: Map<string, number> };
    const queues = new Map<string, Queue>();
    const apply = (start: number, [kind, name, text, offset]: Logged['changes'][number]): void => {
      const queue = queues.get(name) ?? { messages: [], groups: new Map() };
      if (kind === 'message') {
        queues.set(name, queue).get(name)?.messages.push({ start, body: text });
      }
      if (kind === 'commit') queue.groups.set(text, Math.min(offset, queue.messages.length));
      if (kind === 'remove') queues.delete(name);
      for (const [other, { groups }] of queues) {
        if (kind === 'removeAll' && other.startsWith(name)) queues.delete(other);
        if (kind === 'removeGroup') groups.delete(text);
      }
    };
    for (const { changes, end, start } of this.logged) {
      if (end <= this.store.confirmOffset) for (const change of changes) apply(start, change);
    }
    return queues;
  }
}

function lineOf(name: string, min: number, max: number, [messages, groups]: [string[], unknown[]]) {
  return `${name} ${min}..${max} [${messages.join(' ')}] ${groups.map(String).sort().join(' ')}`;
}

async function filled(): Promise<LightStore> {
  const driven = new LightStore();
  await driven.open();
  for (let count = 0; count < 60; count++) driven.send(...NAMES.slice(0, 1 + (count % 3)));
  driven.store.commit();
  await driven.pass(2000);
  return driven;
}

test.each(seeds({ quick: 1, gate: 4, search: 500 }))(
  'the light queues are what the confirmed log says, through crashes, cuts and cleaning (seed %d)',
  async (seed) => {
    const driven = new LightStore(seed);
    const { random } = new LightStore(seed).runtime;
    const pick = <T>(items: readonly T[]): T => items[random.below(items.length)] as T;
    let limit = Number.POSITIVE_INFINITY;
    const open = async (): Promise<void> => {
      limit = Number.POSITIVE_INFINITY;
      (await driven.open()).confirmBy(({ writtenEnd }) => logOffset(Math.min(limit, writtenEnd)));
    };
    const send = () => driven.send(...new Set([pick(NAMES), pick(NAMES)]));
    const commit = () =>
      driven.journal(['commit', pick(NAMES), pick(['g', 'h']), random.below(30)]);
    const usual: (() => unknown)[] = [
      send,
      send,
      commit,
      () => driven.store.commit(),
      () => driven.pass(random.below(200)),
    ];
    const rare: (() => unknown)[] = [
      () => driven.journal(['remove', pick(NAMES), '', 0]),
      () => driven.journal(['removeAll', '%LMQ%b', '', 0], ['removeGroup', '', 'h', 0]),
      () => Array.from({ length: 150 }, send),
      () => (limit = Math.min(limit, driven.store.confirmOffset)),
      () => {
        driven.store.truncate(driven.store.confirmOffset);
        limit = Number.POSITIVE_INFINITY;
      },
      () => driven.store.clean(true),
      () => driven.close().then(open),
      () => (driven.kill(), open()),
      () => (driven.crash(), open()),
    ];
    await open();
    for (let step = 0; step < 300; step++) {
      await pick(random.below(8) === 0 ? rare : usual)();
      driven.followLog();
      const [offset, count] = [random.below(2) * random.below(100), 1 + random.below(20)];
      expect(driven.actual(offset, count), `step ${step}`).toEqual(driven.expected(offset, count));
    }
    expect(driven.actual()).toEqual(driven.expected());
  },
);

test('many queues share their files, and survive a crash', async () => {
  const driven = new LightStore();
  await driven.open({ commitLogFileBytes: 1 << 22 });
  for (let number = 0; number < 5000; number++) driven.send(`%LMQ%${number}`);
  driven.store.commit();
  await driven.pass(3000);
  const before = driven.actual();
  driven.crash();
  await driven.open({ commitLogFileBytes: 1 << 22 });
  expect(before).toHaveLength(5000);
  expect(driven.actual()).toEqual(before);
  expect(driven.files('gantry-light').size).toBe(2);
});

test('a store without light queues has no files for them', async () => {
  const driven = new DrivenStore();
  await driven.open();
  driven.put({ properties: { [PROPERTY.INNER_MULTI_DISPATCH]: '%LMQ%a' } });
  await driven.reopen();
  expect(driven.store.light.count).toBe(0);
  expect(driven.runtime.disk.exists(`${driven.options.folder}/gantry-light`)).toBe(false);
});

test('offsets that a client states are replaced', async () => {
  const driven = await filled();
  const { INNER_MULTI_DISPATCH, INNER_MULTI_QUEUE_OFFSET } = PROPERTY;
  driven.put({ properties: { [INNER_MULTI_DISPATCH]: '%LMQ%a', [INNER_MULTI_QUEUE_OFFSET]: '7' } });
  expect(driven.served().at(-1)).toContain(`${INNER_MULTI_QUEUE_OFFSET}=60`);
});

describe('damaged files are built again from the log', () => {
  const entries = 'gantry-light/entries/00000000000000000000';
  test.each<[string, (driven: LightStore) => unknown]>([
    [
      'a damaged table',
      (driven: LightStore) => driven.write('gantry-light/table', Buffer.from('xx'), 700),
    ],
    ['a missing table', (driven: LightStore) => driven.remove('gantry-light/table')],
    ['missing entries', (driven: LightStore) => driven.remove(entries)],
    ['a missing folder', (driven: LightStore) => driven.remove('gantry-light')],
  ])('%s', async (_, damage) => {
    const driven = await filled();
    await driven.close();
    await damage(driven);
    await driven.open();
    expect(driven.actual()).toEqual(driven.expected());
  });

  test('a damaged entry is never served', async () => {
    const driven = await filled();
    await driven.close();
    driven.write(entries, Buffer.from('xx'), 64 * 20 + 5);
    await driven.open();
    expect(() => driven.actual()).toThrow('The next start builds the light queues from the log');
    driven.kill();
    await driven.open();
    expect(driven.actual()).toEqual(driven.expected());
  });
});

test('a queue keeps the place of its last message if the log is damaged there', async () => {
  const driven = new LightStore();
  await driven.open();
  driven.send('%LMQ%a');
  driven.send('%LMQ%a');
  driven.put();
  await driven.close();
  driven.write(`commitlog/${'0'.repeat(20)}`, Buffer.alloc(40), driven.logged[1]?.start ?? 0);
  await driven.open();
  expect(driven.store.light.nextOffset('%LMQ%a')).toBe(2);
});

test.each([
  ['a queue that RocketMQ has created again loses its old messages', false, '0..1 [0:m1]'],
  [
    'after a record of the journal, an offset that goes back removes nothing',
    true,
    '0..2 [0:m0 1:m1]',
  ],
])('%s', async (_, hasJournal, expected) => {
  const driven = new LightStore();
  await driven.open();
  driven.send('%LMQ%a');
  if (hasJournal) driven.journal();
  driven.send('%LMQ%a');
  await driven.close();
  const log = driven.files('commitlog').values().next().value as Buffer;
  driven.write(`commitlog/${'0'.repeat(20)}`, Buffer.from('0'), log.indexOf('OFFSET\u00011') + 7);
  await driven.remove('gantry-light');
  await driven.open();
  expect(driven.actual()).toEqual([`%LMQ%a ${expected} `]);
});

test('a commit covers the same messages on a broker that has numbered them differently', async () => {
  const driven = await filled();
  for (let count = 0; count < 200; count++) driven.put();
  driven.journal();
  driven.send('%LMQ%a');
  driven.send('%LMQ%a');
  const rebuild = async (change?: () => void): Promise<void> => {
    await driven.close();
    change?.();
    await driven.remove('gantry-light');
    await driven.open();
  };
  await rebuild(() => {
    const [name, log] = [...driven.files('commitlog')].at(-1) as [string, Buffer];
    for (const stated of ['OFFSET\u000160', 'OFFSET\u000161']) {
      driven.write(name, Buffer.from('00'), log.indexOf(stated) + 7);
    }
  });
  await driven.reopen();
  driven.journal(driven.store.light.withPosition(['commit', '%LMQ%a', 'g', 61]));
  driven.store.commit();
  await driven.pass(2000);
  driven.store.clean(true);
  await driven.pass(5000);
  expect(driven.actual()).toContain('%LMQ%a 60..62 [60:m60 61:m61] g,61');
  await rebuild();
  expect(driven.actual()).toEqual(['%LMQ%a 0..2 [0:m60 1:m61] g,1']);
});

describe("RocketMQ's files", () => {
  test('a stop writes them, and the next start removes them', async () => {
    const driven = await filled();
    driven.exportsUpTo(3);
    const first = driven.store.light.find('%LMQ%bb')?.read(0, 1)[0];
    await driven.close();
    const entry = driven.files('consumequeue/%LMQ%bb').values().next().value;
    expect([Number(entry?.readBigInt64BE(0)), entry?.readInt32BE(8)]).toEqual([
      first?.logOffset,
      first?.size,
    ]);
    expect(driven.has(GUARD)).toBe(false);
    await driven.open();
    expect([driven.has(GUARD), driven.has('consumequeue/%LMQ%bb')]).toEqual([true, false]);
    expect(driven.actual()).toEqual(driven.expected());
  });

  test('with too many queues the guard stays', async () => {
    const driven = await filled();
    driven.exportsUpTo(2);
    await driven.close();
    expect([driven.has(GUARD), driven.has('consumequeue/%LMQ%a')]).toEqual([true, false]);
  });

  test('they tell where a queue goes on whose messages have expired', async () => {
    const driven = await filled();
    for (let count = 0; count < 200; count++) driven.put();
    await driven.pass(2000);
    driven.store.clean(true);
    await driven.pass(5000);
    driven.exportsUpTo(3);
    await driven.close();
    await driven.remove('gantry-light');
    await driven.open();
    expect(driven.actual()).toEqual([
      '%LMQ%a 60..60 [] ',
      '%LMQ%b 40..40 [] ',
      '%LMQ%bb 20..20 [] ',
    ]);
  });
});
