import { expect, test } from 'vitest';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import type { AppendStore, LogOffset } from '../../store/mod.ts';
import { BROKER_AT, sendHeader, withBroker } from '../../test/fakes/broker-world.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { Intake, WAITING_MAX } from './intake.ts';
import { SendAnswer } from './send-answer.ts';
import { SendCounts } from './send-counts.ts';

const at = (offset: number): LogOffset => offset as LogOffset;

/** A log written up to 100; records the offsets given to `rollBack`. */
class Log implements AppendStore {
  readonly writtenEnd = at(100);
  readonly appendedEnd: LogOffset;
  readonly rolledBack: number[] = [];

  constructor(appendedEnd: number) {
    this.appendedEnd = at(appendedEnd);
  }

  append(): void {
    throw new Error('Nothing is appended here');
  }

  write(): void {
    throw new Error('Nothing is written here');
  }

  commit(): void {
    throw new Error('Nothing is committed here');
  }

  keepTogether(): void {
    throw new Error('No batch begins here');
  }

  rollBack(from: LogOffset): void {
    this.rolledBack.push(from);
  }
}

/** Undoes half a batch that began at `from`; returns the offsets given to the log's `rollBack`. */
function undone(from: number, appendedEnd: number): Promise<number[]> {
  return simulated(1, ({ clock }) => {
    const log = new Log(appendedEnd);
    const intake = new Intake({
      reopen: () => false,
      clock,
      log,
      answer: new SendAnswer({ storeHost: Buffer.alloc(8), region: 'here', traceOn: true }),
      counts: new SendCounts(() => {
        throw new Error('Nothing is counted here');
      }),
      onAnswered: () => undefined,
      waitsForSafety: false,
      sendTimeout: () => ({ timeoutMs: 5000, code: 10 }),
      schedule: () => undefined,
    });
    intake.rollBack(at(from));
    return Promise.resolve(log.rolledBack);
  });
}

test('half a batch that is not yet written is taken back', async () => {
  expect(await undone(120, 150)).toEqual([120]);
});

test('half a batch that has been written is a bug', async () => {
  await expect(async () => undone(80, 150)).rejects.toThrow('nothing is written');
});

test('half a batch that a failed write has dropped is not taken back again', async () => {
  expect(await undone(120, 100)).toEqual([]);
});

test.each(['SEND_MESSAGE_V2', 'SEND_MESSAGE'] as const)(
  'a turn with more of %s than can wait for its end refuses none',
  async (name) => {
    await withBroker(
      ['messageIndexEnable=false', 'flushDiskType=ASYNC_FLUSH'],
      async ({ client, runtime }) => {
        await using second = new RemotingClient(runtime, { callTimeoutMs: 60_000 });
        const { code, request } = brokerRequests[name];
        const call = { code, fields: request.encode(sendHeader()), body: Buffer.from('x') };
        const send = (number: number) => (number % 2 === 0 ? client : second).call(BROKER_AT, call);
        await Promise.all([0, 1].map(send));
        await sleep(runtime.clock, 1500);
        // As if the process had stood still.
        runtime.clock.endOfTurn = (run) => void runtime.clock.after(1000, run);
        const count = WAITING_MAX + 100;
        const answers = await Promise.all(
          Array.from({ length: count }, (_, number) => send(number)),
        );
        expect(new Set(answers.map(({ fields }) => fields['queueOffset'])).size).toBe(count);
      },
    );
  },
);
