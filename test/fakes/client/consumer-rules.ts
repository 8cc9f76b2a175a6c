/** What every kind of consumer must do under pressure. Simulated brokers and Java's run the same table. */
import { deflateSync, zstdCompressSync } from 'node:zlib';
import { expect } from 'vitest';
import { SYS_FLAG } from '../../../protocol/mod.ts';
import { type Handler, type Kind, kinds, LOOPS, Scene, type Stage } from './consumer-scene.ts';

export interface Rule {
  /** Absent if the rule holds for all. */
  readonly holdsFor?: (kind: Kind, stage: Stage) => boolean;
  readonly check: (it: Scene) => Promise<void>;
}

const GRACE_MS = 2000;
const TIME_LIMIT_MS = 3000;
/** A member rebalances at least this often, and a broker holds a pull almost as long. */
const ROUND_MS = 21_000;
const ZLIB = SYS_FLAG.compressed | SYS_FLAG.compressionZlib;
const ZSTD = SYS_FLAG.compressed | SYS_FLAG.compressionZstd;
const LARGE_BYTES = 3_000_000;
const large = deflateSync(Buffer.alloc(LARGE_BYTES));
const tooLarge = zstdCompressSync(Buffer.alloc(64 * 1024 * 1024 + 1));

const never = new Promise<void>(() => undefined);
const isMember = ({ sharing }: Kind) => sharing !== 'none';
const hasDeadLetters = ({ sharing }: Kind) => sharing === 'queues' || sharing === 'pops';

export const rules: Readonly<Record<string, Rule>> = {
  'no handler begins during a pause, and the pause costs no retry': {
    async check(it) {
      const first = await it.sendSome('a');
      const pauseAt = 1 + it.below(first.length);
      const gate = Promise.withResolvers<void>();
      const isQuick = it.kind.sharing === 'none' || it.below(2) === 0;
      const client = await it.start(() => {
        if (it.begun.length === pauseAt) {
          client.pause();
          gate.resolve();
        }
        return isQuick ? undefined : it.sleep(it.below(30));
      });
      await gate.promise;
      const all = [...first, ...(await it.sendSome('b'))];
      await it.sleep(it.stage.pauseMs);
      expectPausedAt(it, pauseAt, it.begun.length);
      client.resume();
      await it.untilDone(all);
      await it.sleep(it.stage.invisibleMs);
      expect(it.kind.isOrdered ? it.done : it.done.toSorted()).toEqual(
        it.kind.isOrdered ? all : all.toSorted(),
      );
      await expectNoRetry(it);
    },
  },

  'a paused topic takes no place from the others': {
    holdsFor: (kind) => isMember(kind) && kind.isLite !== true,
    async check(it) {
      const other = `${it.topic}-other`;
      await it.createTopic(other);
      const paused = await it.sendSome('a');
      const subscriptions = { [it.topic]: '*', [other]: '*' };
      const client = await it.start(
        () => (it.begun.length === 1 ? client.pause([it.topic]) : undefined),
        { subscriptions, concurrency: 1 + it.below(4) },
      );
      await it.until('the pause', () => it.begun.length > 0);
      await it.untilDone(await it.sendSome('b', other));
      expectPausedAt(it, 1, it.done.filter((text) => paused.includes(text)).length);
      expect(() => client.pause(['unknown'])).toThrow('Cannot pause ["unknown"]');
      client.resume([it.topic]);
      await it.untilDone(paused);
    },
  },

  'what a close gives up reaches the next member soon, and costs no retry': {
    holdsFor: isMember,
    async check(it) {
      const all = await it.sendSome('a');
      const leaving = await it.start(untilAborted(it), { concurrency: 1 + it.below(8) });
      await it.until('a handler', () => it.begun.length > 0);
      if (it.below(2) === 0) leaving.pause();
      await it.close(leaving);
      await it.start();
      await it.untilDone(all, popRetryMs(it));
      await expectNoRetry(it);
    },
  },

  'a handler that fails because the application ends together with the close costs no retry': {
    holdsFor: isMember,
    async check(it) {
      const all = await it.sendSome('a');
      const database = new AbortController();
      const leaving = await it.start(() => it.sleep(3_600_000, database.signal), {
        concurrency: 100,
      });
      await it.until('a handler', () => it.begun.length > 0);
      await it.sleep(500);
      const closing = it.close(leaving);
      database.abort(new Error('The database is closed'));
      await closing;
      await it.start();
      await it.untilDone(all, popRetryMs(it));
      await expectNoRetry(it);
    },
  },

  'a close in the midst of traffic costs no retry': {
    holdsFor: (kind, { isGantry }) => isMember(kind) && (isGantry || kind.sharing !== 'pops'),
    async check(it) {
      const all: string[] = [];
      for (const round of 'abcdef') {
        const client = await it.start();
        await it.sleep(200 + it.below(200));
        const sending = it.sendSome(round);
        await it.sleep(it.below(6));
        await it.close(client);
        all.push(...(await sending));
      }
      await it.start();
      await it.untilDone(all, popRetryMs(it));
      await expectNoRetry(it);
    },
  },

  'what a rebalance takes away costs no retry, even if the handler ignores its signal': {
    holdsFor: ({ sharing }) => sharing === 'queues',
    async check(it) {
      const all = await it.sendSome('a');
      const handler = it.below(2) === 0 ? untilAborted(it) : () => never;
      await it.start(handler, { instanceName: `z${it.topic}`, graceMs: GRACE_MS });
      await it.until('a handler', () => it.begun.length > 0);
      await it.start(undefined, { instanceName: `a${it.topic}` });
      await it.untilDone(all, ROUND_MS + GRACE_MS);
      await expectNoRetry(it);
    },
  },

  'a handler that awaits the close does not hang it': {
    async check(it) {
      const all = await it.sendSome('a');
      let isClosed = false;
      const client = await it.start(
        async () => {
          await client.close();
          isClosed = true;
          await never;
        },
        { graceMs: GRACE_MS },
      );
      await it.until('the close', () => isClosed, GRACE_MS);
      await it.start();
      await it.untilDone(all, popRetryMs(it));
      await expectNoRetry(it);
    },
  },

  'a hanging handler holds up only what order puts behind it, and is not lost': {
    holdsFor: isMember,
    async check(it) {
      await it.send('slow');
      const handler = (text: string) => (text === 'slow' ? never : undefined);
      const client = await it.start(handler, { graceMs: GRACE_MS });
      await it.until('the handler', () => it.begun.length > 0);
      const later = [...(await it.sendSome('a')), ...(await it.sendSome('b'))];
      if (!it.kind.isOrdered) await it.untilDone(later);
      await it.sleep(6000);
      if (it.kind.isOrdered) expect(it.done).toEqual([]);
      await it.close(client);
      await it.start();
      await it.untilDone(['slow', ...later], popRetryMs(it));
      await expectNoRetry(it);
    },
  },

  'at the time limit a message has failed, and its place is free': {
    holdsFor: isMember,
    async check(it) {
      await it.send('slow');
      const later = await it.sendSome('a');
      let slowSignal: AbortSignal | undefined;
      const handler: Handler = (text, signal) => {
        if (text !== 'slow' || slowSignal !== undefined) return undefined;
        slowSignal = signal;
        return never;
      };
      await it.start(handler, { handlerTimeoutMs: TIME_LIMIT_MS, concurrency: 1 });
      await it.untilDone(later, TIME_LIMIT_MS);
      expect(slowSignal?.aborted).toBe(!it.isLoop);
      if (hasDeadLetters(it.kind)) await expectErrors(it, [/handlerTimeoutMs, 3000 ms$/]);
      else await it.untilDone(['slow'], 5000);
    },
  },

  'a dead letter carries the error as one short line': {
    holdsFor: hasDeadLetters,
    async check(it) {
      await it.send('bad');
      await it.start((text) => {
        if (text === 'good') return;
        throw new RangeError(`<b>"库存"\n\u0001KEYS\u0002${'😀'.repeat(20_000)}`);
      });
      await it.send('good');
      await it.untilDone(['good']);
      await it.sleep(2000);
      await expectErrors(it, [/^RangeError: <b>"库存" KEYS 😀{200,250}\uFFFD?…$/u]);
    },
  },

  'slow handlers take no more places than there are, and a late failure ends nothing': {
    async check(it) {
      const all = await it.sendSome('a');
      let [running, runningMax] = [0, 0];
      const handler: Handler = async (text) => {
        runningMax = Math.max(runningMax, ++running);
        await it.sleep(20);
        running--;
        if (text === all.at(-1)) throw new Error('cannot');
      };
      await it.start(handler, { concurrency: 2 });
      await it.untilDone(all.slice(0, -1));
      await it.sleep(100);
      expect(runningMax).toBeLessThanOrEqual(2);
    },
  },

  'failing messages take no place from the others': {
    holdsFor: (kind) => !kind.isOrdered || kind.sharing === 'none',
    async check(it) {
      await it.sendSome('bad');
      const good = await it.sendSome('a');
      const handler = (text: string): void => {
        if (text.startsWith('bad')) throw new Error('cannot');
      };
      await it.start(handler, { concurrency: 2, retriesMax: 16 });
      await it.untilDone(good);
    },
  },

  'a large body arrives, and an unreadable one fails alone and is reported': {
    async check(it) {
      const before = await it.sendSome('a');
      await it.sendCompressed(large.subarray(0, 9), ZLIB);
      await it.sendCompressed(large, ZLIB);
      await it.sendCompressed(tooLarge, ZSTD);
      const all = [...before, `${LARGE_BYTES} bytes`, ...(await it.sendSome('b'))];
      await it.start();
      await it.untilDone(all);
      const reports = () => it.errors.filter((text) => text.startsWith('Cannot decompress'));
      await it.until('two reports', () => reports().length === 2);
      expect(it.begun).toHaveLength(all.length);
      if (it.kind.isOrdered) expect(it.done).toEqual(all);
      if (hasDeadLetters(it.kind)) await expectErrors(it, [/decompress/, /decompress/]);
    },
  },

  'a running consumer goes back to a reset offset': {
    holdsFor: (kind, { isGantry }) => hasDeadLetters(kind) && (isGantry || kind.isLite !== true),
    async check(it) {
      const all = await it.sendSome('a');
      await it.start();
      await it.untilDone(all);
      await it.sleep(6000);
      it.done.length = 0;
      await it.reset(0);
      await it.untilDone(all, ROUND_MS);
    },
  },

  'a paused consumer drops the messages that a reset skips': {
    holdsFor: (kind, { isGantry }) =>
      kind.sharing === 'queues' || (isGantry && hasDeadLetters(kind)),
    async check(it) {
      const skipped = await it.sendSome('a');
      const client = await it.start(() => (it.begun.length === 1 ? client.pause() : undefined));
      await it.until('the pause', () => it.begun.length > 0);
      await it.sleep(1000);
      await it.reset(skipped.length);
      const later = await it.sendSome('b');
      await it.sleep(it.stage.invisibleMs + 5000);
      client.resume();
      await it.untilDone(later);
      expectPausedAt(it, 1, it.done.length - later.length);
    },
  },
};

/** Runs the rule for all its kinds at once. Resolves with the failures, by kind. */
export async function checkRule(
  stage: Stage,
  rule: Rule,
  prefix: string,
  styles: (index: number) => readonly ('handler' | 'loop')[] = () => ['handler', 'loop'],
): Promise<Record<string, string>> {
  const failures: Record<string, string> = {};
  const scenes = Object.entries(kinds).flatMap(([name, kind], index) =>
    styles(index).map(async (style) => {
      if (rule.holdsFor?.(kind, stage) === false) return;
      await using scene = new Scene(stage, kind, style === 'loop', `${prefix}-${name}-${style}`);
      try {
        await scene.prepare();
        await rule.check(scene);
      } catch (error) {
        failures[`${name}, ${style}`] = String(error);
      }
    }),
  );
  await Promise.all(scenes);
  return failures;
}

function untilAborted(it: Scene): Handler {
  return (_, signal) => it.sleep(3_600_000, signal);
}

/** RocketMQ's broker looks for popped messages that are due only now and then. */
function popRetryMs({ kind, stage }: Scene): number {
  return kind.sharing === 'pops' && !stage.isGantry ? 60_000 : 0;
}

/** Each of the other loops may have been woken with a message already, in the same turn. */
function expectPausedAt({ isLoop, kind }: Scene, pauseAt: number, count: number): void {
  const others = isLoop && !kind.isOrdered ? LOOPS - 1 : 0;
  expect(count).toBeGreaterThanOrEqual(pauseAt);
  expect(count).toBeLessThanOrEqual(pauseAt + others);
}

async function expectNoRetry(it: Scene): Promise<void> {
  expect(await it.deadLetters()).toEqual([]);
  // RocketMQ's broker counts each delivery of an ordered pop.
  const retriesMax = !it.stage.isGantry && it.kind.sharing === 'pops' && it.kind.isOrdered ? 1 : 0;
  expect(it.begun.filter(({ retries }) => retries > retriesMax)).toEqual([]);
}

/** RocketMQ's broker makes the dead letters, but stores no error. */
async function expectErrors(it: Scene, errors: readonly RegExp[]): Promise<void> {
  await it.until('dead letters', async () => (await it.deadLetters()).length >= errors.length);
  const texts = (await it.deadLetters()).map(({ properties }) => properties.get('GANTRY_ERROR'));
  expect(texts).toEqual(
    errors.map((error): unknown => (it.stage.isGantry ? expect.stringMatching(error) : undefined)),
  );
}
