/** A transaction that nobody decides is neither given up unasked nor removed with the log. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { HALF_TOPIC, parseProperties, TRANSACTION_EXPIRED_TOPIC } from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { type BrokerWorld, sendHeader, withBroker } from '../../../test/fakes/broker-world.ts';
import {
  CheckedProducer,
  COMMIT,
  end,
  type Half,
  ROLLBACK,
  records,
  sendHalf,
  sendHalfWithKey,
  textsIn,
  UNKNOWN,
} from '../../../test/fakes/transaction-requests.ts';
import { runsOf } from '../../../test/levels/level.ts';

const [MINUTE_MS, HOUR_MS] = [60_000, 3_600_000];
const QUICK = ['transactionTimeOut=1000', 'transactionCheckInterval=2000'];
const AT_ONCE = [...QUICK, 'transactionCheckMax=0'];
const FILE_BYTES = 65_536;
const SMALL_FILES = [`mappedFileSizeCommitLog=${FILE_BYTES}`, 'maxMessageSize=32768'];

function gauge({ broker }: BrokerWorld, name: string): number {
  const family = [...broker.registry.families()].find((one) => one.name === name);
  return [...(family?.samples() ?? [])].reduce((sum, { value }) => sum + value, 0);
}

const countGivenUp = (world: BrokerWorld) => gauge(world, 'gantry_transactions_given_up');

function resume({ ask }: BrokerWorld, logOffset: number) {
  const msgId = logOffset.toString(16).padStart(32, '0');
  return ask('RESUME_CHECK_HALF_MESSAGE', { msgId });
}

async function fillFiles({ ask }: BrokerWorld, files: number): Promise<void> {
  for (let count = 0; count < 4 * files; count++) {
    await ask('SEND_MESSAGE', sendHeader({ queueId: 0 }), Buffer.alloc(FILE_BYTES / 4));
  }
}

test('a producer that was away for an hour is asked as soon as it is back', () =>
  withBroker([], async (world) => {
    await sendHalf(world, 'paid');
    await sleep(world.runtime.clock, HOUR_MS + 5000);
    expect(await textsIn(world, HALF_TOPIC, 0)).toEqual(['paid']);
    expect(gauge(world, 'gantry_transaction_oldest_open_seconds')).toBeCloseTo(3605, 0);
    await using _producer = await CheckedProducer.join(world.runtime, COMMIT);
    await sleep(world.runtime.clock, 1000);
    expect(await textsIn(world)).toEqual(['paid']);
    expect(gauge(world, 'gantry_transaction_oldest_open_seconds')).toBe(0);
  }));

test('checks without an answer do not count and become rare, until another producer connects', () =>
  withBroker([], async (world) => {
    await sendHalf(world, 'paid');
    {
      await using silent = await CheckedProducer.join(world.runtime);
      for (let minute = 0; minute < 91; minute++) {
        await sleep(world.runtime.clock, MINUTE_MS);
        await silent.join();
      }
      // Four in two minutes, three in the next seven, and then one in five minutes.
      expect(silent.asked).toHaveLength(23);
      // Only the checks that lengthen the pause store the message again.
      expect(await records(world, HALF_TOPIC, 0)).toHaveLength(8);
    }
    const broker = await world.restart();
    expect(gauge({ ...world, broker }, 'gantry_transaction_oldest_open_seconds')).toBeGreaterThan(
      5400,
    );
    await using _producer = await CheckedProducer.join(world.runtime, COMMIT);
    await sleep(world.runtime.clock, 1000);
    expect(await textsIn(world)).toEqual(['paid']);
  }));

test('a producer that connects is asked at once by a broker that has just started', () =>
  withBroker([], async (world) => {
    await sendHalf(world, 'paid');
    await sleep(world.runtime.clock, 10_000);
    await world.restart();
    await using _producer = await CheckedProducer.join(world.runtime, COMMIT);
    await sleep(world.runtime.clock, 1000);
    expect(await textsIn(world)).toEqual(['paid']);
  }));

test('a busy log, in which the message moves in each round, delays no check', () =>
  withBroker([...QUICK, ...SMALL_FILES, 'transactionCheckMax=6'], async (world) => {
    await using producer = await CheckedProducer.join(world.runtime, UNKNOWN);
    await sendHalf(world, 'slow');
    for (let round = 0; round < 25; round++) {
      await fillFiles(world, 1);
      await sleep(world.runtime.clock, 2000);
    }
    expect([producer.asked.length, countGivenUp(world)]).toEqual([6, 1]);
  }));

test('a half message must leave room for the state of its checks', () =>
  withBroker(AT_ONCE, async (world) => {
    const filling = (bytes: number) => `a\u0001${'x'.repeat(bytes)}\u0002`;
    // The half message has its key twice.
    const properties = `TRAN_MSG\u0001true\u0002UNIQ_KEY\u0001${'k'.repeat(16_200)}\u0002`;
    const header = sendHeader({ sysFlag: 4, properties });
    const { remark } = await world.ask('SEND_MESSAGE', header, Buffer.from('x'));
    expect(remark).toContain('Cannot begin a transaction: its properties have');
    await sendHalf(world, 'large', filling(30_600));
    await sleep(world.runtime.clock, 5000);
    expect(countGivenUp(world)).toBe(1);
  }));

test('producers that restart again and again do not use up the checks', () =>
  withBroker([], async (world) => {
    await sendHalf(world, 'slow');
    let asked = 0;
    for (let count = 0; count < 10; count++) {
      await using producer = await CheckedProducer.join(world.runtime, UNKNOWN);
      await sleep(world.runtime.clock, 7000);
      asked += producer.asked.length;
    }
    // One check for the first producer that finds the transaction due, and two regular ones.
    expect(asked).toBe(3);
  }));

test('a commit delivers a given-up message once, without the state of its checks', () =>
  withBroker([...QUICK, 'transactionCheckMax=2'], async (world) => {
    await using producer = await CheckedProducer.join(world.runtime, UNKNOWN);
    await sendHalf(world, 'slow');
    await sleep(world.runtime.clock, 20_000);
    expect([producer.asked.length, countGivenUp(world)]).toEqual([2, 1]);
    const restarted = { ...world, broker: await world.restart() };
    expect(countGivenUp(restarted)).toBe(1);
    for (const half of producer.halves) expect((await end(world, half, COMMIT)).code).toBe(0);
    const delivered = await records(world);
    expect([delivered.length, countGivenUp(restarted)]).toEqual([1, 0]);
    const names = [...parseProperties(delivered[0]?.properties ?? '').keys()];
    expect(names.filter((name) => /^GANTRY_|^TRAN_PREPARED/.test(name))).toEqual([]);
  }));

test('a message that was sent twice and given up is not resumed after its commit', () =>
  withBroker(AT_ONCE, async (world) => {
    await sendHalf(world, 'twice');
    await sleep(world.runtime.clock, 3000);
    await sendHalf(world, 'twice');
    await sleep(world.runtime.clock, 5000);
    expect(countGivenUp(world)).toBe(1);
    const [first, second] = await records(world, TRANSACTION_EXPIRED_TOPIC, 0);
    expect((await resume(world, first?.logOffset ?? -1)).code).toBe(0);
    await end(world, placeOf((await records(world, HALF_TOPIC, 0)).at(-1)), COMMIT);
    expect((await resume(world, second?.logOffset ?? -1)).remark).toContain('has ended');
    expect([await textsIn(world), countGivenUp(world)]).toEqual([['twice'], 0]);
  }));

function placeOf({ logOffset = -1, queueOffset = -1 } = {}): Half {
  return { tranStateTableOffset: queueOffset, commitLogOffset: logOffset };
}

test.each([
  ['an open', QUICK],
  ['a given-up', AT_ONCE],
])('%s transaction outlasts its file and lets it go; its commit still delivers', (_, options) =>
  withBroker([...options, ...SMALL_FILES, 'fileReservedTime=0'], async (world) => {
    const half = await sendHalf(world, 'paid');
    let { broker } = world;
    for (const _round of [1, 2]) {
      await sleep(world.runtime.clock, 5000);
      const { appendedEnd } = broker.store;
      await fillFiles(world, 3);
      await sleep(world.runtime.clock, 70_000);
      await world.ask('DELETE_EXPIRED_COMMITLOG', {});
      await sleep(world.runtime.clock, 20_000);
      expect(broker.store.minOffset).toBeGreaterThan(appendedEnd);
      broker = await world.restart();
    }
    expect((await end(world, half, COMMIT, { msgId: 'another' })).code).not.toBe(0);
    expect((await end(world, half, COMMIT, { msgId: 'key of paid' })).code).toBe(0);
    expect(await textsIn(world)).toEqual(['paid']);
  }),
);

test('messages that are too large to move often move when the disk needs their file', () =>
  withBroker([...QUICK, ...SMALL_FILES], async (world) => {
    const half = await sendHalfWithKey(world, { key: 'large', text: 'x'.repeat(30_000) });
    await fillFiles(world, 1);
    await sleep(world.runtime.clock, 20_000);
    const { retention } = world.broker.store;
    const isHeld = () => retention.findOldest()?.holds.some(({ name }) => name.includes('transac'));
    expect(isHeld()).toBe(true);
    retention.release(retention.findOldest());
    await sleep(world.runtime.clock, 20_000);
    expect(isHeld()).toBe(false);
    expect((await end(world, half, COMMIT)).code).toBe(0);
    expect(await records(world)).toHaveLength(1);
  }));

test('a given-up transaction is dropped and counted after 30 days, and its commit then fails', () =>
  withBroker(AT_ONCE, async (world) => {
    const half = await sendHalf(world, 'old');
    await sleep(world.runtime.clock, 5000);
    const { expiry } = world.broker.store;
    const cutoffMs = expiry.cutoffMs.bind(expiry);
    for (const [days, left] of [
      [29, 1],
      [30, 0],
    ] as const) {
      expiry.cutoffMs = (ageMs) => cutoffMs(ageMs) + days * 24 * HOUR_MS;
      await sleep(world.runtime.clock, 5000);
      expect([countGivenUp(world), gauge(world, LOSSES)]).toEqual([left, 1 - left]);
    }
    expect(await end(world, half, COMMIT)).toMatchObject({ code: 604 });
  }));

const LOSSES = 'gantry_removed_unread_messages_total';

test('given-up transactions use a twentieth of the disk, and the largest topic loses its oldest', () =>
  withBroker([...AT_ONCE, 'autoCreateTopicEnable=true'], async (world) => {
    const { retention } = world.broker.store;
    const room = retention.measureRoom();
    retention.measureRoom = () => ({ ...room, log: { ...room.log, totalBytes: 20 * 35_000 } });
    const properties = 'TRAN_MSG\u0001true\u0002PGROUP\u0001producers\u0002';
    const header = sendHeader({ topic: 'small', sysFlag: 4, properties });
    await world.ask('SEND_MESSAGE', header, Buffer.from('x'));
    const halves = [];
    for (const key of 'abcde') {
      halves.push(await sendHalfWithKey(world, { key, text: key.repeat(10_000) }));
    }
    await sleep(world.runtime.clock, 10_000);
    expect([countGivenUp(world), gauge(world, LOSSES)]).toEqual([4, 2]);
    const codes = [];
    for (const half of halves) codes.push((await end(world, half, COMMIT)).code);
    expect(codes).toEqual([604, 604, 0, 0, 0]);
  }));

const step = fc.oneof(
  fc.record({ kind: fc.constant('send' as const), text: fc.constantFrom('one', 'two') }),
  fc.record({ kind: fc.constantFrom(COMMIT, ROLLBACK), send: fc.nat(), copy: fc.nat() }),
  fc.record({ kind: fc.constant('resume' as const), send: fc.nat() }),
  fc.record({ kind: fc.constant('wait' as const), ms: fc.constantFrom(300, 2100, 9000) }),
  fc.record({ kind: fc.constant('restart' as const) }),
);

interface ModelSend {
  readonly text: string;
  readonly half: Half;
  isOpen: boolean;
  /** Whether an equal message was delivered after this send. */
  isDelivered: boolean;
}

/** Decides `sent` by naming its first record or one of its copies, and returns what that must deliver. */
async function decide(
  world: BrokerWorld,
  sends: readonly ModelSend[],
  { kind, send, copy }: { kind: number; send: number; copy: number },
): Promise<string[]> {
  const sent = sends[send % sends.length] as ModelSend;
  const first = String(sent.half.tranStateTableOffset);
  const copies = (await records(world, HALF_TOPIC, 0)).filter(
    ({ properties }) => parseProperties(properties).get('TRAN_PREPARED_QUEUE_OFFSET') === first,
  );
  const places = [sent.half, ...copies.map(placeOf)];
  const { code } = await end(world, places[copy % places.length] as Half, kind);
  const delivers = sent.isOpen && kind === COMMIT;
  const ofCommit = sent.isDelivered ? [0] : [604];
  // All sends have one born time here, so a late rollback may take another send's commit for its own.
  const ofEnded = kind === COMMIT ? ofCommit : [0, 604];
  expect(sent.isOpen ? [0] : ofEnded).toContain(code);
  sent.isOpen = false;
  for (const equal of sends.filter(({ text }) => delivers && text === sent.text)) {
    Object.assign(equal, { isOpen: false, isDelivered: true });
  }
  return delivers ? [sent.text] : [];
}

test('a commit delivers or fails, and a rollback ends only its own send', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 8, maxLength: 25 }), (steps) =>
      withBroker([...QUICK, 'transactionCheckMax=2'], async (world) => {
        const { clock } = world.runtime;
        await using producer = await CheckedProducer.join(world.runtime, UNKNOWN);
        const [sends, expected, bornMs] = [[] as ModelSend[], [] as string[], clock.wallMs()];
        for (const one of [{ kind: 'send', text: 'one' } as const, ...steps]) {
          if (one.kind === 'send') {
            const { text } = one;
            const skewMs = bornMs - clock.wallMs();
            const half = await sendHalfWithKey(world, { key: 'reused', text, skewMs });
            sends.push({ text, half, isOpen: true, isDelivered: false });
          } else if (one.kind === 'wait') await sleep(clock, one.ms);
          else if (one.kind === 'restart') await world.restart().then(() => producer.join());
          else if (one.kind === 'resume') {
            await resume(world, sends[one.send % sends.length]?.half.commitLogOffset ?? -1);
          } else expected.push(...(await decide(world, sends, one)));
          expect(await textsIn(world)).toEqual(expected);
        }
      }),
    ),
    { numRuns: runsOf(60) },
  );
});
