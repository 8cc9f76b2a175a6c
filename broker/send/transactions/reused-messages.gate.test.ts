/** A Java producer that reuses a `Message` object gives each of its transactions the same unique key. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { sleep } from '../../../runtime/mod.ts';
import { type BrokerWorld, withBroker } from '../../../test/fakes/broker-world.ts';
import {
  CheckedProducer,
  COMMIT,
  end,
  type Half,
  ROLLBACK,
  sendHalf,
  sendHalfWithKey,
  textsIn,
} from '../../../test/fakes/transaction-requests.ts';
import { runsOf } from '../../../test/levels/level.ts';

interface Send {
  readonly pauseMs: number;
  readonly skewMs: number;
  /** A proxy repeats a send with the born time of the first send. */
  readonly keepsTime?: boolean;
}

const key = 'A'.repeat(32);

/** A check stores a half message again, which changes the order of the copies. */
const checksUpTo = (count: number) => [
  'transactionTimeOut=1000',
  'transactionCheckInterval=200',
  `transactionCheckMax=${count}`,
];
/** A producer's clock may step between two sends. */
const send = fc.record({
  pauseMs: fc.constantFrom<number>(2, 700, 1400),
  skewMs: fc.constantFrom<number>(0, -5001),
  keepsTime: fc.boolean(),
});

const transaction = fc.record({
  text: fc.constantFrom<string>('one', 'two'),
  /** A client repeats a send whose answer it has not received. */
  sends: fc.array(send, { minLength: 1, maxLength: 2 }),
  decision: fc.constantFrom(COMMIT, ROLLBACK),
  /** Whether the first decision arrives only after the next transaction has begun. */
  isLate: fc.boolean(),
  restarts: fc.subarray(['before', 'after']),
});

/** Both sends have the same born time, and a check stores each of them again before the rollback. */
const checkedTwice = {
  text: 'one',
  sends: [2, 1400].map((pauseMs) => ({ pauseMs, skewMs: 0, keepsTime: true })),
  decision: ROLLBACK,
  isLate: false,
  restarts: [],
};

/** Returns the half messages of all sends. */
async function begin(world: BrokerWorld, text: string, sends: readonly Send[]): Promise<Half[]> {
  const halves = [];
  const { clock } = world.runtime;
  let bornMs: number | undefined;
  for (const { keepsTime, pauseMs, skewMs } of sends) {
    if (bornMs === undefined || keepsTime !== true) bornMs = clock.wallMs() + skewMs;
    halves.push(await sendHalfWithKey(world, { key, text, skewMs: bornMs - clock.wallMs() }));
    await sleep(clock, pauseMs);
  }
  return halves;
}

test('a commit ends all sends of its transaction, and no decision ends the next one', async () => {
  const transactions = fc.array(transaction, { minLength: 2, maxLength: 4 });
  await fc.assert(
    fc.property(transactions, fc.boolean(), (all, hasChecks) =>
      withBroker(hasChecks ? checksUpTo(99) : ['transactionTimeOut=600000'], async (world) => {
        await using silent = await CheckedProducer.join(world.runtime);
        const restart = () => world.restart().then(() => silent.join());
        let decideFormer = (): Promise<unknown> => Promise.resolve();
        for (const [at, { text, sends, decision, isLate, restarts }] of all.entries()) {
          const halves = await begin(world, text, sends);
          if (restarts.includes('before')) await restart();
          await decideFormer();
          if (restarts.includes('after')) await restart();
          // The other sends of a transaction that is rolled back end when their checks are answered.
          const decided = decision === COMMIT ? halves.slice(-1) : halves;
          decideFormer = () => Promise.all(decided.map((half) => end(world, half, decision)));
          const next = all[at + 1];
          // An equal message before the commit is a repeated send, and is delivered once.
          const mayWait = next !== undefined && (decision === ROLLBACK || next.text !== text);
          if (!isLate || !mayWait) await decideFormer();
        }
        const expected = all.filter(({ decision }) => decision === COMMIT).map(({ text }) => text);
        expect(await textsIn(world)).toEqual(expected);
        // No send is left open.
        await world.restart();
        expect((await world.ask('GET_BROKER_RUNTIME_INFO', {})).body.toString()).toContain(
          '"openTransactions":"0"',
        );
      }),
    ),
    { numRuns: runsOf(40), examples: [[[checkedTwice, { ...checkedTwice, text: 'two' }], true]] },
  );
});

test('the rollback of a later send leaves the earlier one to its commit', () =>
  withBroker([], async (world) => {
    const [first, second] = [await sendHalf(world, 'one'), await sendHalf(world, 'one')];
    await end(world, second, ROLLBACK);
    await world.restart();
    expect((await end(world, second, COMMIT)).code).toBe(604);
    expect((await end(world, first, COMMIT)).code).toBe(0);
    expect(await textsIn(world)).toEqual(['one']);
  }));

test.each(['KEYS', 'TAGS', 'orderId'])(
  'a message reused with other %s is another message',
  (name) =>
    withBroker([], async (world) => {
      const halves = [];
      for (const value of 'ab') {
        halves.push(await sendHalf(world, 'one', `${name}\u0001${value}\u0002`));
      }
      for (const half of [...halves, ...halves]) {
        expect((await end(world, half, COMMIT)).code).toBe(0);
      }
      expect(await textsIn(world)).toEqual(['one', 'one']);
    }),
);

test('a send that is repeated in another trace is the same message', () =>
  withBroker([], async (world) => {
    const halves = [];
    for (const value of 'ab') {
      halves.push(await sendHalf(world, 'one', `traceparent\u0001${value}\u0002`));
    }
    for (const half of halves) expect((await end(world, half, COMMIT)).code).toBe(0);
    expect(await textsIn(world)).toEqual(['one']);
  }));

const pauses = Array.from({ length: 8 }, (_, index) => 500 * (index + 1));

test.each(pauses)('giving up a transaction does not end one that began %d ms later', (pauseMs) =>
  withBroker(checksUpTo(0), async (world) => {
    const sends = [pauseMs, 900].map((ms) => ({ pauseMs: ms, skewMs: 0 }));
    const [, next] = await begin(world, 'one', sends);
    await end(world, next as Half, COMMIT);
    expect(await textsIn(world)).toEqual(['one']);
  }),
);

test.each([
  { bornMs: -1500, decidedBy: 'check', texts: ['one'] },
  { bornMs: 0, decidedBy: 'check', texts: ['one', 'one'] },
  { bornMs: -1500, decidedBy: 'producer', texts: ['one', 'one'] },
])(
  'an equal send after the commit, born $bornMs ms later and decided by a $decidedBy, gives $texts',
  ({ bornMs, decidedBy, texts }) =>
    withBroker(checksUpTo(99), async (world) => {
      await end(world, await sendHalfWithKey(world, { key, text: 'one' }), COMMIT);
      const late = await sendHalfWithKey(world, { key, text: 'one', skewMs: bornMs });
      if (decidedBy === 'producer') await end(world, late, COMMIT);
      await world.restart();
      await using _ = await CheckedProducer.join(world.runtime, COMMIT);
      await sleep(world.runtime.clock, 3000);
      expect(await textsIn(world)).toEqual(texts);
      const { body } = await world.ask('GET_BROKER_RUNTIME_INFO', {});
      expect(body.toString()).toContain('"openTransactions":"0"');
    }),
);
