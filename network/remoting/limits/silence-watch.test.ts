import { expect, test } from 'vitest';
import { brokerRequests } from '../../../protocol/mod.ts';
import { NetworkError, sleep } from '../../../runtime/mod.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { dispatcher } from '../dispatcher.ts';
import { RemotingClient, type RemotingClientOptions } from '../remoting-client.ts';
import { RemotingServer } from '../server.ts';
import { SharedLimits } from './shared-limits.ts';
import { SilenceWatch } from './silence-watch.ts';

const POLL_MS = 15_000;
const POLL = { code: brokerRequests.GET_BROKER_CONFIG.code };

/** A server that holds each poll for `POLL_MS`, and a client whose polls one watch watches. */
async function start({ holdMs = POLL_MS, answerBytes = 0 } = {}) {
  const simulation = new Simulation(1, { eventsATurn: 64 });
  const [server, client] = [simulation.host('server'), simulation.host('client')];
  const [serving, runtime] = [server.boot(), client.boot()];
  const probedPorts: number[] = [];
  const handlers = dispatcher(serving, brokerRequests, {
    GET_BROKER_CONFIG: () =>
      sleep(serving.clock, holdMs).then(() => ({ body: Buffer.alloc(answerBytes) })),
    CHECK_CLIENT_CONFIG: ({ connection }) => {
      probedPorts.push(connection.remote.port);
      return {};
    },
  });
  const address = { host: 'server', port: 1 };
  await simulation.settle(RemotingServer.listen(serving, { address }, { dispatcher: handlers }));
  const silenceWatch = new SilenceWatch(runtime.clock, 'billing');
  const poll = (options?: RemotingClientOptions): Promise<string> =>
    new RemotingClient(runtime, options)
      .call(address, POLL, { timeoutMs: 2 * POLL_MS, silenceWatch })
      .then(
        () => 'answered',
        (error: unknown) => (error instanceof NetworkError ? error.code : String(error)),
      );
  return { client, poll, probedPorts, runtime, server, simulation };
}

test.each([
  { paused: 'server', pauseMs: 2900, outcome: 'answered' },
  { paused: 'server', pauseMs: 4600, outcome: 'TimedOut' },
  { paused: 'client', pauseMs: 10_000, outcome: 'answered' },
] as const)(
  'a poll is $outcome if the $paused pauses for $pauseMs ms, at whatever moment',
  async ({ paused, pauseMs, outcome }) => {
    for (const fromMs of [1001, 1250, 1500.5, 1750, 2250]) {
      const { poll, simulation, [paused]: host } = await start();
      const polling = poll();
      await simulation.run(fromMs);
      host.pause(pauseMs);
      expect(await simulation.settle(polling), `from ${fromMs} ms`).toBe(outcome);
    }
  },
);

test('an answer that the client leaves unread is no silence', async () => {
  const { poll, runtime, simulation } = await start({ holdMs: 0, answerBytes: 1_000_000 });
  const limits = { connectionsMax: 1, bufferBytesMax: 2 ** 26, noteRefusal: () => undefined };
  const sharedLimits = new SharedLimits({ ...runtime, ...limits });
  const polling = poll({ sharedLimits, mayRead: () => simulation.nowMs > 8000 });
  expect(await simulation.settle(polling)).toBe('answered');
  expect(simulation.nowMs).toBeGreaterThan(8000);
});

test('many idle connections share 500 probes a second, and get none without a call', async () => {
  const { poll, probedPorts, simulation } = await start({ holdMs: 4200 });
  await simulation.settle(Promise.all(Array.from({ length: 1000 }, () => poll())));
  await simulation.run(3000);
  expect([probedPorts.length, new Set(probedPorts).size]).toEqual([6 * 250, 1000]);
});
