/** A server at its limits, with clients that behave well beside others that do not. */
import { expect, test } from 'vitest';
import { encodeCommand, nameServerRequests } from '../../../protocol/mod.ts';
import { formatAddress, type Runtime, sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { toCommand } from '../command-to-send.ts';
import { listen, moment, Peer } from '../fixtures/peer.ts';
import { RemotingClient } from '../remoting-client.ts';
import type { RemotingServer } from '../server.ts';
import { bufferBytesMaxOf, connectionsMaxOf } from './limits.ts';
import { SharedLimits } from './shared-limits.ts';

const MiB = 1_048_576;
const { code } = nameServerRequests.GET_BROKER_CLUSTER_INFO;
const handlers = { GET_BROKER_CLUSTER_INFO: () => ({}) };
const request = (bytes: number) =>
  encodeCommand(toCommand({ code, body: Buffer.alloc(bytes) }, 1, 0));
const codesOf = ({ received }: Peer) => received.map((answer) => answer.code);

function connectMany(runtime: Runtime, length: number): Promise<Peer[]> {
  return Promise.all(Array.from({ length }, () => Peer.connect(runtime)));
}

/** The most memory that the server holds within the time. */
async function peakOf(
  { clock }: Runtime,
  server: Pick<RemotingServer, 'bufferBytes'>,
  ms: number,
): Promise<number> {
  let peak = 0;
  const timer = clock.every(1, () => {
    peak = Math.max(peak, server.bufferBytes);
  });
  await sleep(clock, ms);
  timer.cancel();
  return peak;
}

test('the limits follow from those of the process', () => {
  const connections = [1024, 4096, Infinity].map((openFilesMax) =>
    connectionsMaxOf({ openFilesMax, memoryBytes: 256 * MiB }),
  );
  const buffers = [256, 1024, 65_536].map(
    (size) => bufferBytesMaxOf({ memoryBytes: size * MiB }) / MiB,
  );
  const large = { openFilesMax: 1_000_000, memoryBytes: 2048 * MiB };
  expect([connectionsMaxOf(large), connectionsMaxOf(large, 1 / 10)]).toEqual([131_072, 99_897]);
  expect([connections, buffers]).toEqual([
    [512, 3072, 20_000],
    [64, 128, 1024],
  ]);
});

test('silent connections lock nobody out; a client beyond the limit is told why', () =>
  simulated(1, async (runtime) => {
    const server = await listen(runtime, { connectionsMax: 2, handlers });
    const ask = async (): Promise<Peer> => {
      const peer = await Peer.connect(runtime);
      peer.ask(code);
      await moment(runtime);
      return peer;
    };
    const first = await ask();
    await connectMany(runtime, 100);
    await moment(runtime);
    expect(server.counts.connections).toBeLessThan(40);
    const [second, third] = [await ask(), await ask()];
    expect([first.isClosed, codesOf(second), third.isClosed]).toEqual([false, [0], true]);
    expect(third.received).toMatchObject([
      { code: 2, remark: expect.stringContaining('at most 2') },
    ]);
    first.connection?.destroy();
    await moment(runtime);
    expect(codesOf(await ask())).toEqual([0]);
  }));

test('more large requests than fit the memory wait their turn, and none is refused', () =>
  simulated(1, async (runtime) => {
    const server = await listen(runtime, { bufferBytesMax: 8 * MiB, handlers });
    const peers = await connectMany(runtime, 12);
    for (const peer of peers) peer.write(Buffer.concat([request(MiB), request(MiB)]));
    expect(await peakOf(runtime, server, 5000)).toBeLessThanOrEqual(8 * MiB);
    expect(peers.map(codesOf)).toEqual(peers.map(() => [0, 0]));
  }));

test('clients that stall in a request are dropped with the reason when others need the memory', () =>
  simulated(1, async (runtime) => {
    const server = await listen(runtime, { bufferBytesMax: 8 * MiB, handlers });
    const [good, ...stalled] = (await connectMany(runtime, 13)) as [Peer, Peer, ...Peer[]];
    for (const peer of stalled) peer.write(request(MiB).subarray(0, -1));
    await moment(runtime);
    good.write(Buffer.concat([request(10), request(MiB / 2)]));
    expect(await peakOf(runtime, server, 1500)).toBeLessThanOrEqual(8 * MiB);
    expect(codesOf(good)).toEqual([0, 0]);
    expect(stalled.flatMap(({ received }) => received)).toContainEqual(
      expect.objectContaining({ code: 2, remark: expect.stringContaining('for too long') }),
    );
    for (const peer of [good, ...stalled]) peer.connection?.destroy();
    await sleep(runtime.clock, 15_000);
    expect(server.bufferBytes).toBe(0);
  }));

test('slow senders of large requests make room for a smaller one, and most of them go on', () =>
  simulated(1, async (runtime) => {
    await listen(runtime, { bufferBytesMax: 16 * MiB, handlers });
    const [good, ...slow] = (await connectMany(runtime, 6)) as [Peer, ...Peer[]];
    const large = request(2_000_000);
    let answers: number[] = [];
    for (let at = 0, step = 0; step < 200; at += 25_000, step++) {
      for (const peer of slow) if (!peer.isClosed) peer.write(large.subarray(at, at + 25_000));
      if (step === 10) good.write(request(MiB / 2));
      if (step === 25) answers = codesOf(good);
      await sleep(runtime.clock, 100);
    }
    expect(answers).toEqual([0]);
    expect(slow.flatMap(codesOf).toSorted((one, other) => one - other)).toEqual([0, 0, 0, 0, 2]);
  }));

test('in a long turn, a client with a burst of requests waits for others, and loses none', () =>
  simulated(1, async (runtime) => {
    // Each request takes 10 ms of this clock.
    const served: number[] = [];
    const clock = Object.create(runtime.clock, {
      monotonicMs: { value: () => runtime.clock.monotonicMs() + 10 * served.length },
      ...Object.fromEntries(
        (['after', 'every', 'endOfTurn', 'wallMs'] as const).map((name) => [
          name,
          { value: runtime.clock[name].bind(runtime.clock) },
        ]),
      ),
    }) as Runtime['clock'];
    const turns: number[] = [];
    await listen(
      { ...runtime, clock },
      {
        handlers: {
          GET_BROKER_CLUSTER_INFO: ({ command }) => {
            served.push(command.opaque);
            return {};
          },
        },
        beforeAnswers: () => turns.push(served.length),
      },
    );
    const peer = await Peer.connect(runtime);
    const opaques = Array.from({ length: 200 }, (_, at) => at);
    peer.write(Buffer.concat(opaques.map((at) => encodeCommand(toCommand({ code }, at, 0)))));
    await sleep(runtime.clock, 1000);
    expect(peer.received.map(({ opaque }) => opaque)).toEqual(opaques);
    const perTurn = turns.map((count, at) => count - (turns[at - 1] ?? 0));
    expect(Math.max(...perTurn)).toBeLessThanOrEqual(32);
  }));

test('clients that do not read are dropped before one that does', () =>
  simulated(1, async (runtime) => {
    const body = Buffer.alloc(MiB / 2);
    const answering = { GET_BROKER_CLUSTER_INFO: () => ({ body }) };
    const server = await listen(runtime, { bufferBytesMax: 8 * MiB, handlers: answering });
    const [good, ...stalled] = (await connectMany(runtime, 21)) as [Peer, ...Peer[]];
    for (const peer of stalled) {
      peer.connection?.pause();
      for (let count = 0; count < 20; count++) peer.ask(code);
      good.ask(code);
      expect(await peakOf(runtime, server, 50)).toBeLessThanOrEqual(8 * MiB);
    }
    await sleep(runtime.clock, 2000);
    expect(codesOf(good)).toHaveLength(20);
    expect(server.dropped.memory).toBeGreaterThan(0);
    expect(server.bufferBytes).toBeLessThanOrEqual(4 * MiB);
  }));

test('one large answer goes to more clients at once than fit the memory, if they read it', () =>
  simulated(1, async (runtime) => {
    const body = Buffer.alloc(MiB);
    const answering = { GET_BROKER_CLUSTER_INFO: () => ({ body }) };
    const server = await listen(runtime, { bufferBytesMax: 4 * MiB, handlers: answering });
    const peers = await connectMany(runtime, 12);
    for (const peer of peers) peer.ask(code);
    await sleep(runtime.clock, 2000);
    expect([peers.flatMap(codesOf).length, server.dropped.memory]).toEqual([12, 0]);
  }));

test('at a shared limit an idle connection makes room, and one with a call does not', () =>
  simulated(1, async (runtime) => {
    const slow = { GET_BROKER_CLUSTER_INFO: () => sleep(runtime.clock, 100).then(() => ({})) };
    const at = formatAddress({
      ...(await listen(runtime, { handlers: slow })).address,
      host: '127.0.0.1',
    });
    const limits = { connectionsMax: 1, bufferBytesMax: MiB, noteRefusal() {} };
    const sharedLimits = new SharedLimits({ ...runtime, ...limits });
    await using first = new RemotingClient(runtime, { sharedLimits });
    await using second = new RemotingClient(runtime, { sharedLimits });
    await expect(first.call('127.0.0.1:1', { code })).rejects.toMatchObject({ code: 'Refused' });
    const open = first.call(at, { code });
    await sleep(runtime.clock, 50);
    await expect(second.call(at, { code })).rejects.toThrow('at most 1 connections');
    await open;
    expect([(await second.call(at, { code })).code, first.connected]).toEqual([0, []]);
  }));

test('a kind of client gets a quarter of the shared connections, although another holds all', () =>
  simulated(1, async (runtime) => {
    const slow = { GET_BROKER_CLUSTER_INFO: () => sleep(runtime.clock, 1000).then(() => ({})) };
    const { address } = await listen(runtime, { handlers: slow });
    const at = formatAddress({ ...address, host: '127.0.0.1' });
    const limits = { connectionsMax: 8, bufferBytesMax: MiB, noteRefusal() {} };
    const sharedLimits = new SharedLimits({ ...runtime, ...limits });
    const calls: Promise<unknown>[] = [];
    for (const kind of 'aaaaaaaabbba') {
      const call = new RemotingClient(runtime, { sharedLimits, kind }).call(at, { code });
      calls.push(call.then(() => kind).catch(() => '-'));
      await sleep(runtime.clock, 20);
    }
    expect((await Promise.all(calls)).join('')).toBe('--aaaaaabb--');
  }));

test('clients that share a budget get large answers one after another', () =>
  simulated(1, async (runtime) => {
    const large = { GET_BROKER_CLUSTER_INFO: () => ({ body: Buffer.alloc(MiB) }) };
    const at = formatAddress({
      ...(await listen(runtime, { handlers: large })).address,
      host: '127.0.0.1',
    });
    const limits = { connectionsMax: 100, bufferBytesMax: 8 * MiB, noteRefusal() {} };
    const sharedLimits = new SharedLimits({ ...runtime, ...limits });
    const clients = Array.from({ length: 20 }, () => new RemotingClient(runtime, { sharedLimits }));
    const answers = Promise.all(clients.map((client) => client.call(at, { code })));
    const held = {
      get bufferBytes() {
        return sharedLimits.budget.usedBytes;
      },
    };
    const peak = await peakOf(runtime, held, 2000);
    expect(peak).toBeGreaterThan(MiB);
    // Each connection also has the bytes that it read before it had to wait.
    expect(peak).toBeLessThanOrEqual(8 * MiB + clients.length * 131_072);
    expect((await answers).map(({ body }) => body.length)).toEqual(clients.map(() => MiB));
  }));

test('a client that has no use for a large answer yet gets it later, and delays no other', () =>
  simulated(1, async (runtime) => {
    const large = { GET_BROKER_CLUSTER_INFO: () => ({ body: Buffer.alloc(MiB) }) };
    const at = formatAddress({
      ...(await listen(runtime, { handlers: large })).address,
      host: '127.0.0.1',
    });
    const limits = { connectionsMax: 100, bufferBytesMax: 8 * MiB, noteRefusal() {} };
    const sharedLimits = new SharedLimits({ ...runtime, ...limits });
    const order: string[] = [];
    await using slow = new RemotingClient(runtime, {
      sharedLimits,
      mayRead: () => order.length > 0,
    });
    await using other = new RemotingClient(runtime, { sharedLimits });
    const late = slow.call(at, { code }).then(() => order.push('slow'));
    await sleep(runtime.clock, 1500);
    await other.call(at, { code }).then(() => order.push('other'));
    await late;
    expect(order).toEqual(['other', 'slow']);
  }));
