import { describe, expect, test } from 'vitest';
import { encodeCommand, nameServerRequests } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { toCommand } from './command-to-send.ts';
import { ADDRESS, listen, moment, Peer } from './fixtures/peer.ts';
import { WaitingBodies } from './limits/waiting-bodies.ts';
import type { ServerConnection } from './server-connection.ts';

const { GET_KV_CONFIG, GET_BROKER_CLUSTER_INFO } = nameServerRequests;

describe('RemotingServer and its connections', () => {
  test('closes a connection that is silent for too long, and no other', () =>
    simulated(8, async (runtime) => {
      const server = await listen(runtime, { idleMs: 1000 });
      const [silent, busy] = [await Peer.connect(runtime), await Peer.connect(runtime)];
      for (let step = 0; step < 20; step++) {
        busy.ask(31_000);
        await sleep(runtime.clock, 100);
      }
      expect([silent.isClosed, busy.isClosed]).toEqual([true, false]);
      expect(server.counts.connectionsIdled).toBe(1);
    }));

  test('closes no silent connection when told so', () =>
    simulated(8, async (runtime) => {
      const server = await listen(runtime, { idleMs: 0 });
      const peer = await Peer.connect(runtime);
      await sleep(runtime.clock, 1_000_000);
      expect([peer.isClosed, server.counts.connectionsIdled]).toEqual([false, 0]);
    }));

  test('stops reading from a peer that does not read, and goes on when it does', () =>
    simulated(9, async (runtime) => {
      let handled = 0;
      const body = Buffer.alloc(100_000);
      const server = await listen(runtime, {
        outputBytesMax: 500_000,
        handlers: {
          GET_BROKER_CLUSTER_INFO: () => {
            handled++;
            return { body };
          },
        },
      });
      const peer = await Peer.connect(runtime);
      peer.connection?.pause();
      const frame = encodeCommand(toCommand({ code: GET_BROKER_CLUSTER_INFO.code }, 1, 0));
      peer.write(Buffer.concat(Array.from({ length: 200 }, () => frame)));
      await sleep(runtime.clock, 2000);
      const before = handled;
      const [connection] = server.connections;
      expect(connection?.waitingBytes).toBeLessThan(500_000 + 2 * body.length);
      expect(before).toBeLessThan(200);
      peer.connection?.resume();
      await sleep(runtime.clock, 20_000);
      expect(handled).toBe(200);
      expect(peer.received).toHaveLength(200);
    }));

  test('refuses bodies while too many wait, first those of the clients that have some', () =>
    simulated(9, async (runtime) => {
      const saved = Promise.withResolvers<object>();
      const refusals: string[] = [];
      const waitingBodies = new WaitingBodies(400_000, (limit) => refusals.push(limit));
      const handlers = { GET_BROKER_CLUSTER_INFO: () => saved.promise };
      await listen(runtime, { handlers, hooks: { waitingBodies } });
      const send = async (count: number, bytes: number): Promise<Peer> => {
        const peer = await Peer.connect(runtime);
        const request = { code: GET_BROKER_CLUSTER_INFO.code, body: Buffer.alloc(bytes) };
        for (let at = 0; at < count; at++) peer.write(encodeCommand(toCommand(request, at, 0)));
        await sleep(runtime.clock, 1000);
        return peer;
      };
      const peers = [
        await send(6, 90_000),
        await send(1, 90_000),
        await send(1, 90_000),
        await send(1, 100),
      ];
      expect(peers.map(({ received }) => received.length)).toEqual([2, 0, 1, 0]);
      expect(peers[0]?.received[0]?.remark).toContain('those of this connection need 360000');
      expect(refusals).toHaveLength(3);
      saved.resolve({});
      expect((await send(4, 90_000)).received.map(({ code }) => code)).toEqual([0, 0, 0, 0]);
    }));

  test('a second listener serves its codes and refuses the others', () =>
    simulated(10, async (runtime) => {
      const handlers = { GET_BROKER_CLUSTER_INFO: () => ({}), GET_KV_CONFIG: () => ({}) };
      const server = await listen(runtime, { handlers });
      const codes = new Set([GET_BROKER_CLUSTER_INFO.code]);
      const { port } = await server.alsoListen({ address: { ...ADDRESS, port: 9874 }, codes });
      const peer = await Peer.connect(runtime, port);
      peer.ask(GET_BROKER_CLUSTER_INFO.code, {}, 1);
      peer.ask(GET_KV_CONFIG.code, { namespace: 'n', key: 'k' }, 2);
      await moment(runtime);
      expect(peer.received).toMatchObject([
        { opaque: 1, code: 0 },
        { opaque: 2, code: 3 },
      ]);
    }));

  test('asks clients, and settles with the answer or when none comes', () =>
    simulated(11, async (runtime) => {
      const server = await listen(runtime, {});
      const peer = await Peer.connect(runtime);
      await moment(runtime);
      const [connection] = server.connections;
      const answered = connection?.call({ code: 307 }, 1000);
      const unanswered = connection?.call({ code: 221 }, 1000);
      connection?.notify({ code: 40 });
      await moment(runtime);
      expect(peer.received).toMatchObject([
        { code: 307, flag: 0 },
        { code: 221, flag: 0 },
        { code: 40, flag: 2 },
      ]);
      const opaque = peer.received[0]?.opaque ?? 0;
      peer.write(encodeCommand(toCommand({ code: 0, remark: 'fine' }, opaque, 1)));
      await expect(answered).resolves.toMatchObject({ remark: 'fine' });
      await expect(unanswered).rejects.toMatchObject({ code: 'TimedOut' });
    }));

  test('fails what waits for a client that goes away, and says that it went', () =>
    simulated(12, async (runtime) => {
      const closed: ServerConnection[] = [];
      const server = await listen(runtime, { onClosed: (connection) => closed.push(connection) });
      const peer = await Peer.connect(runtime);
      await moment(runtime);
      const [connection] = server.connections;
      const waiting = connection?.call({ code: 307 }, 60_000);
      let ran = 0;
      connection?.onClose(() => ran++);
      peer.connection?.destroy();
      await expect(waiting).rejects.toMatchObject({ code: 'Reset' });
      connection?.onClose(() => ran++);
      expect(ran).toBe(2);
      expect(closed).toEqual([connection]);
      expect(server.connections.size).toBe(0);
    }));

  test('sends an answer that comes after its client has gone to nobody', () =>
    simulated(13, async (runtime) => {
      let finished = 0;
      await listen(runtime, {
        handlers: {
          GET_BROKER_CLUSTER_INFO: async () => {
            await sleep(runtime.clock, 500);
            finished++;
            return {};
          },
        },
      });
      const peer = await Peer.connect(runtime);
      peer.ask(GET_BROKER_CLUSTER_INFO.code);
      await moment(runtime);
      peer.connection?.destroy();
      await sleep(runtime.clock, 1000);
      expect(finished).toBe(1);
      expect(peer.received).toEqual([]);
    }));

  test('refuses requests beyond what one connection may have waiting', () =>
    simulated(14, async (runtime) => {
      await listen(runtime, {
        handlers: {
          GET_BROKER_CLUSTER_INFO: async () => {
            await sleep(runtime.clock, 5000);
            return {};
          },
        },
      });
      const peer = await Peer.connect(runtime);
      const frame = encodeCommand(toCommand({ code: GET_BROKER_CLUSTER_INFO.code }, 1, 0));
      peer.write(Buffer.concat(Array.from({ length: 4100 }, () => frame)));
      await sleep(runtime.clock, 2000);
      expect(peer.received.map(({ code }) => code)).toEqual([2, 2, 2, 2]);
      await sleep(runtime.clock, 10_000);
      expect(peer.received.filter(({ code }) => code === 0)).toHaveLength(4096);
    }));

  test('a connection closed by a handler ends after its answers, which wait for the commit', () =>
    simulated(17, async (runtime) => {
      let commits = 0;
      const written: number[] = [];
      const server = await listen(runtime, {
        beforeAnswers: () => commits++,
        fast: new Map([
          [
            GET_KV_CONFIG.code,
            (scan, _buffer, connection) => {
              connection.send(toCommand({ code: 0 }, scan.opaque, 1));
              connection.close();
              written.push(connection.waitingBytes, commits);
              return true;
            },
          ],
        ]),
      });
      const peer = await Peer.connect(runtime);
      peer.ask(GET_KV_CONFIG.code, { namespace: 'n', key: 'k' });
      await moment(runtime);
      // Nothing had left when the handler was done.
      expect(written[0]).toBeGreaterThan(0);
      expect(commits).toBeGreaterThan(written[1] ?? 0);
      expect(peer).toMatchObject({ isClosed: true, received: [{ code: 0 }] });
      expect(server.connections.size).toBe(0);
    }));

  test('closes its connections when it closes, after their answers have left', () =>
    simulated(16, async (runtime) => {
      const server = await listen(runtime, {
        handlers: { GET_BROKER_CLUSTER_INFO: () => ({ body: Buffer.alloc(3_000_000) }) },
      });
      const peer = await Peer.connect(runtime);
      peer.ask(GET_BROKER_CLUSTER_INFO.code);
      while (server.counts.bytesIn === 0) await sleep(runtime.clock, 1);
      await server.close();
      // The process may exit now.
      expect([peer.isClosed, peer.received.length, server.connections.size]).toEqual([true, 1, 0]);
      await expect(Peer.connect(runtime)).rejects.toMatchObject({ code: 'Refused' });
    }));

  test('a peer that does not read its answers does not hold up a close for long', () =>
    simulated(17, async (runtime) => {
      const server = await listen(runtime, {
        handlers: { GET_BROKER_CLUSTER_INFO: () => ({ body: Buffer.alloc(3_000_000) }) },
      });
      const peer = await Peer.connect(runtime);
      peer.connection?.pause();
      peer.ask(GET_BROKER_CLUSTER_INFO.code);
      while (server.counts.bytesIn === 0) await sleep(runtime.clock, 1);
      const startMs = runtime.clock.monotonicMs();
      await server.close();
      expect(runtime.clock.monotonicMs() - startMs).toBeLessThan(4000);
    }));
});

test('a server that stops accepting still serves its connections', () =>
  simulated(1, async (runtime) => {
    const server = await listen(runtime, {});
    const peer = await Peer.connect(runtime);
    await moment(runtime);
    await server.stopAccepting();
    await expect(Peer.connect(runtime)).rejects.toMatchObject({ code: 'Refused' });
    peer.ask(9999);
    await moment(runtime);
    expect(peer.received).toHaveLength(1);
  }));

test('a request that closes its own listener is answered, however long it takes', () =>
  simulated(1, async (runtime) => {
    const listener = { address: { host: '0.0.0.0', port: 9877 } };
    const server = await listen(runtime, {
      handlers: {
        GET_BROKER_CLUSTER_INFO: async ({ connection }) => {
          void sleep(runtime.clock, 1).then(() => server.stopListening(listener));
          await connection.keepOpenFor(sleep(runtime.clock, 1000));
          return {};
        },
      },
    });
    await server.alsoListen(listener);
    const peer = await Peer.connect(runtime, 9877);
    peer.ask(GET_BROKER_CLUSTER_INFO.code);
    await sleep(runtime.clock, 1300);
    expect([peer.received.length, peer.isClosed]).toEqual([1, true]);
  }));
