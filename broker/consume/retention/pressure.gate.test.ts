/**
 * Pressure never ends in a state that consumers cannot end. A generated mix of messages fills a small disk
 * while groups are away or fail. Then they work, and everything must arrive.
 */
import { expect, test } from 'vitest';
import { decodeRecords, retryTopic } from '../../../protocol/mod.ts';
import { pullHeader, sendHeader } from '../../../test/fakes/broker-world.ts';
import { popClientOf } from '../../../test/fakes/pop-world.ts';
import { FILE_BYTES, SmallDisk } from '../../../test/fakes/small-disk.ts';
import { CheckedProducer, COMMIT, PREPARED } from '../../../test/fakes/transaction-requests.ts';
import { firstSeed, runsOf } from '../../../test/levels/level.ts';
import { topicOf } from '../../../test/simulation/life/group-client.ts';

const KINDS = ['plain', 'timer', 'sameTime', 'level', 'transaction'] as const;
type Kind = (typeof KINDS)[number];
/** `away` and `failing` last until the disk has been full for a while. */
type Habit = 'reading' | 'away' | 'failing';

interface Mix {
  readonly files: number;
  /** Each message draws its kind from this list. */
  readonly kinds: readonly Kind[];
  readonly pulling: Habit;
  readonly popping: readonly Habit[];
}

const SETTINGS = [
  'messageDelayLevel=1s 5s 10s 30s 1m 2m',
  'transactionCheckInterval=5000',
  'mappedFileSizeTimerLog=5200',
  'mappedFileSizeConsumeQueue=2000',
  'maxIndexNum=200',
];
const BODY_BYTES = 12_000;
const DUE_MS = 90_000;
const RECOVERY_SECONDS_MAX = 1200;
const FREE = { missing: 0, repeats: [], blocker: undefined };

const KNOWN: Record<string, Mix> = {
  'timers with scattered times': { files: 16, kinds: ['timer'], pulling: 'reading', popping: [] },
  'timers with one time': { files: 14, kinds: ['sameTime'], pulling: 'reading', popping: [] },
  'timers and a group that is away': {
    files: 20,
    kinds: ['plain', 'plain', 'timer'],
    pulling: 'away',
    popping: [],
  },
  'delay levels': { files: 14, kinds: ['level'], pulling: 'away', popping: [] },
  'open transactions': {
    files: 16,
    kinds: ['plain', 'transaction'],
    pulling: 'reading',
    popping: [],
  },
  'retries of several groups': {
    files: 16,
    kinds: ['plain'],
    pulling: 'failing',
    popping: ['failing', 'failing'],
  },
};

test.each(Object.entries(KNOWN))('consumers can free a disk that is full of %s', (_, mix) =>
  SmallDisk.run(SETTINGS, async (disk) => expect(await fillAndFree(disk, mix)).toEqual(FREE)),
);

test.each(Array.from({ length: runsOf(12) }, (_, index) => firstSeed + index))(
  'consumers can free a disk that is full of mix %i',
  (seed) =>
    SmallDisk.run(
      SETTINGS,
      async (disk) => expect(await fillAndFree(disk, drawMix(disk))).toEqual(FREE),
      seed,
    ),
);

function drawFrom<T>({ world }: SmallDisk, choices: readonly T[]): T {
  return choices[world.runtime.random.below(choices.length)] as T;
}

function drawMix(disk: SmallDisk): Mix {
  const drawHabit = () => drawFrom<Habit>(disk, ['reading', 'away', 'failing']);
  return {
    files: drawFrom(disk, [20, 18, 20, 28]),
    kinds: Array.from({ length: drawFrom(disk, [1, 2, 4, 8]) }, () => drawFrom(disk, KINDS)),
    pulling: drawHabit(),
    popping: Array.from({ length: drawFrom(disk, [0, 1, 2]) }, drawHabit),
  };
}

async function fillAndFree(disk: SmallDisk, mix: Mix) {
  const { ask, runtime } = disk.world;
  disk.resize(mix.files * FILE_BYTES);
  // A broker learns at its start how often a disk of this size must be checked.
  const { store } = await disk.world.restart();
  await disk.wait(10);
  await ask('UPDATE_AND_CREATE_TOPIC', topicOf('orders'));
  await disk.commit('pulling', 0);
  const groups = [
    pullingGroup(disk, mix.pulling),
    ...mix.popping.map((habit, index) => poppingGroup(disk, habit, `popping-${index}`)),
  ];
  const readAll = async (isTroubled: boolean): Promise<void> => {
    for (const { habit, read } of groups) {
      if (!isTroubled || habit !== 'away') await read(isTroubled && habit === 'failing');
    }
  };
  await readAll(false);
  const sent = await fill(disk, mix, () => readAll(true));
  expect(sent.length * BODY_BYTES).toBeGreaterThan(4 * FILE_BYTES);

  await using producer = await CheckedProducer.join(runtime, COMMIT);
  const countMissing = () => groups.map(({ seen }) => sent.filter((id) => !seen.has(id)).length);
  const isFree = async () =>
    countMissing().every((count) => count === 0) && (await send(disk, 'last', 'plain', 0));
  for (let second = 0; second < RECOVERY_SECONDS_MAX && !(await isFree()); second += 2) {
    await readAll(false);
    await disk.wait(2000);
    if (second % 60 === 0) await producer.join();
  }
  return {
    missing: Math.max(...countMissing()),
    // Only a crash may repeat a message for a group that never fails.
    repeats: mix.pulling === 'failing' ? [] : groups[0]?.repeats,
    blocker: store.isWritable
      ? undefined
      : `${store.retention.blocker?.text} at ${await disk.status('diskFillRatio')} in ${JSON.stringify(mix)}`,
  };
}

/** Sends until shortly before the timers are due, and lets the trouble last. Returns the stored messages. */
async function fill(disk: SmallDisk, mix: Mix, read: () => Promise<void>): Promise<string[]> {
  const { runtime } = disk.world;
  const dueMs = runtime.clock.wallMs() + DUE_MS;
  const sent: string[] = [];
  while (runtime.clock.wallMs() < dueMs - 10_000) {
    const id = `message ${sent.length}`;
    const isStored = await send(disk, id, drawFrom(disk, mix.kinds), dueMs);
    if (isStored) sent.push(id);
    if (!isStored || sent.length % 16 === 0) await read();
    await disk.wait(isStored ? 50 : 2000);
  }
  for (let second = 0; second < 60; second += 2) {
    await read();
    await disk.wait(2000);
  }
  return sent;
}

async function send(disk: SmallDisk, id: string, kind: Kind, dueMs: number): Promise<boolean> {
  const { ask, runtime } = disk.world;
  const more = {
    plain: '',
    timer: `TIMER_DELIVER_MS\u0001${dueMs + runtime.random.below(20_000)}\u0002`,
    sameTime: `TIMER_DELIVER_MS\u0001${dueMs}\u0002`,
    level: `DELAY\u0001${drawFrom(disk, [4, 5, 6])}\u0002`,
    transaction: 'TRAN_MSG\u0001true\u0002PGROUP\u0001producers\u0002',
  }[kind];
  const header = sendHeader({
    properties: `UNIQ_KEY\u0001${id}\u0002${more}`,
    sysFlag: kind === 'transaction' ? PREPARED : 0,
    bornTimestamp: runtime.clock.wallMs(),
  });
  return (await ask('SEND_MESSAGE', header, Buffer.from(id.padEnd(BODY_BYTES)))).code === 0;
}

interface Group {
  readonly habit: Habit;
  readonly seen: Set<string>;
  readonly repeats?: string[];
  readonly read: (isFailing: boolean) => Promise<void>;
}

/** While it fails, it sends messages back, and stays at one that is refused. A dead letter counts as seen. */
function pullingGroup(disk: SmallDisk, habit: Habit): Group {
  const { ask } = disk.world;
  const consumerGroup = 'pulling';
  const [seen, repeats] = [new Set<string>(), [] as string[]];
  const offsets = new Map(['orders', retryTopic(consumerGroup)].map((topic) => [topic, 0]));
  const sendsBack = async (offset: number, id: string): Promise<boolean> => {
    const delayLevel = drawFrom(disk, [-1, 1, 2, 3, 3, 3, 3, 3]);
    const { code } = await ask('CONSUMER_SEND_MSG_BACK', {
      group: consumerGroup,
      offset,
      delayLevel,
      unitMode: false,
    });
    if (code === 0 && delayLevel < 0) seen.add(id);
    return code === 0;
  };
  const readTopic = async (topic: string, queueOffset: number, isFailing: boolean) => {
    const { body } = await ask('PULL_MESSAGE', pullHeader({ consumerGroup, topic, queueOffset }));
    let commitOffset = queueOffset;
    for (const record of decodeRecords(body)) {
      const id = record.body.toString().trim();
      if (isFailing && !(await sendsBack(record.logOffset, id))) break;
      if (!isFailing && seen.has(id) && id !== 'last') repeats.push(id);
      if (!isFailing) seen.add(id);
      commitOffset = record.queueOffset + 1;
    }
    if (commitOffset === queueOffset) return;
    offsets.set(topic, commitOffset);
    await ask('UPDATE_CONSUMER_OFFSET', { consumerGroup, topic, queueId: 0, commitOffset });
  };
  const read = async (isFailing: boolean): Promise<void> => {
    for (const [topic, offset] of offsets) await readTopic(topic, offset, isFailing);
  };
  return { habit, seen, repeats, read };
}

/** While it fails, it acknowledges nothing. */
function poppingGroup(disk: SmallDisk, habit: Habit, consumerGroup: string): Group {
  const client = popClientOf(disk.world, { consumerGroup });
  const seen = new Set<string>();
  const read = async (isFailing: boolean): Promise<void> => {
    const messages = await client.pop();
    if (isFailing || messages.length === 0 || (await client.ackAll(messages)) !== 0) return;
    for (const { text } of messages) seen.add(text.trim());
  };
  return { habit, seen, read };
}
