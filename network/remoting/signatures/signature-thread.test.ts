import { expect, test } from 'vitest';
import { SignatureVerifier, SigningKey } from '../../../protocol/mod.ts';
import { type Connection, type Runtime, type SecondThread, sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { ADDRESS, listen, moment } from '../fixtures/peer.ts';
import { SIGNED_CODE, signedFrame } from '../fixtures/signed-frame.ts';
import type { FastHandler } from '../server.ts';
import type { ServerConnection } from '../server-connection.ts';

class FakeThread implements SecondThread {
  cpuMs = 0;
  starts = 0;
  verifier: SignatureVerifier | undefined;
  fail: ((error: unknown) => void) | undefined;

  loopCpuMs(): number {
    return this.cpuMs;
  }

  start(memory: SharedArrayBuffer, onFailed: (error: unknown) => void) {
    this.starts++;
    this.verifier = new SignatureVerifier(memory);
    this.fail = onFailed;
    return { stop: () => void (this.verifier = undefined) };
  }
}

/** A server with one client, whose reads the test makes. */
async function setUp(runtime: Runtime) {
  const thread = new FakeThread();
  const [key, frame] = [new SigningKey('secret'), signedFrame('secret')];
  /** For each served request, whether the thread had verified it. */
  const served: boolean[] = [];
  const server = await listen(
    { ...runtime, secondThread: thread },
    {
      idleMs: 0,
      access: () => undefined,
      fast: new Map<number, FastHandler>([[SIGNED_CODE, () => true]]),
      fastAccess(_scan, _buffer, connection, verifiedKey) {
        connection.signingKey = key;
        return served.push(verifiedKey === key) > 0;
      },
    },
  );
  const connection = { remote: ADDRESS, pause() {}, resume() {}, destroy() {}, close() {} };
  server.accept(connection as Connection, { address: ADDRESS });
  const [client] = [...server.connections] as [ServerConnection];
  const read = (count: number): void =>
    client.events.onData(Buffer.alloc(count * frame.length, frame));
  /** For 1.2 s, in which the event loop runs for `share` of the time. */
  const load = async (share: number, count = 500, turnMs = 110): Promise<void> => {
    for (let ms = 0; ms < 1200; ms += turnMs) {
      read(count);
      await sleep(runtime.clock, turnMs);
      thread.cpuMs += share * turnMs;
    }
    served.length = 0;
  };
  const probe = async (): Promise<boolean[]> => {
    read(3);
    while (thread.verifier?.takeJob()) thread.verifier.finishJob();
    await moment(runtime);
    return served.splice(0);
  };
  return { client, load, probe, read, served, server, thread };
}

const [USED, UNUSED] = [
  [false, true, true],
  [false, false, false],
];

test.each([
  ['has time left, or shares its core', 0.7, 500, 110],
  ['is busy with other work', 1, 100, 110],
  ['gets few requests in each turn', 1, 8, 1],
])('no thread starts while the event loop %s', (_name, share, count, turnMs) =>
  simulated(1, async (runtime) => {
    const { load, thread } = await setUp(runtime);
    await load(share, count, turnMs);
    expect(thread.starts).toBe(0);
  }),
);

test('the thread is used while the event loop is the limit, and ends when idle or with its server', () =>
  simulated(1, async (runtime) => {
    const { load, probe, server, thread } = await setUp(runtime);
    for (const [share, expected] of [
      [1, USED],
      [0.7, USED],
      [0.5, UNUSED],
      [1, USED],
    ] as const) {
      await load(share);
      expect(await probe()).toEqual(expected);
    }
    await sleep(runtime.clock, 120_000);
    expect(thread).toMatchObject({ starts: 1, verifier: undefined });
    await load(1);
    await server.close();
    expect(thread).toMatchObject({ starts: 2, verifier: undefined });
  }));

test('a thread that fails loses no request, and is not started again', () =>
  simulated(1, async (runtime) => {
    const { load, read, served, thread } = await setUp(runtime);
    await load(1);
    read(3);
    expect(served).toEqual([]);
    thread.fail?.(new Error('out of memory'));
    expect(served).toEqual(UNUSED);
    await load(1);
    expect(thread.starts).toBe(1);
  }));

test('waiting input obeys a pause, and is served before the end that its client has sent', () =>
  simulated(1, async (runtime) => {
    const { client, load, read, served } = await setUp(runtime);
    await load(1);
    read(3);
    client.pause();
    await moment(runtime);
    expect(served).toHaveLength(0);
    client.readOn();
    read(3);
    expect(served).toHaveLength(3);
    client.events.onClose();
    expect(served).toHaveLength(6);
  }));

test('waiting input of a connection that the server ends is dropped', () =>
  simulated(1, async (runtime) => {
    const { client, load, read, served } = await setUp(runtime);
    await load(1);
    read(3);
    client.destroy();
    await moment(runtime);
    expect(served).toHaveLength(0);
  }));
