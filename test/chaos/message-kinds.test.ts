/**
 * Brokers killed again and again while clients send messages of every kind, as
 * `simulation/clients/message-kinds.ts` lists them. `npm run chaos` kills more often.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { MessageKinds, OUTCOME_MS, SHORT_WAITS } from '../../simulation/clients/message-kinds.ts';
import { isSearch } from '../form.ts';
import { startBroker } from '../processes/gantry.ts';
import { Scratch } from '../processes/scratch.ts';
import { Cluster, HOSTS } from './cluster.ts';
import { loopback } from './network.ts';

const KILLS = isSearch ? Number(process.env['GANTRY_KILLS'] ?? 100) : 5;
const PAUSE_MS = 1000;
const LOAD = { senders: 16, pauseMs: 20 };
const LIMIT_MS = KILLS * 20_000 + 120_000;
const options = Object.fromEntries(SHORT_WAITS.map((line) => line.split('='))) as Readonly<
  Record<string, string>
>;

/** Sends to `broker` while it is killed `KILLS` times; returns what became of the messages. */
async function account(broker: string, kill: () => Promise<void>) {
  const runtime = nodeRuntime();
  const messages = new MessageKinds();
  messages.start(runtime, { broker, ...LOAD });
  for (let count = 0; count < KILLS; count++) {
    // However slow the machine is, each kill finds new messages of every kind.
    const before = Object.values(messages.counts());
    const fewestNew = (): number =>
      Math.min(...Object.values(messages.counts()).map((now, kind) => now - (before[kind] ?? 0)));
    await expect.poll(fewestNew).toBeGreaterThan(1);
    await sleep(PAUSE_MS * (0.5 + Math.random()));
    await kill();
  }
  messages.isOver = true;
  await sleep(OUTCOME_MS);
  const outcome = await messages.compare(runtime, broker);
  const { acknowledged, asked, repeated } = outcome;
  console.log(JSON.stringify({ kills: KILLS, acknowledged, asked, repeated: repeated.length }));
  return outcome;
}

const expected = { lost: [], unwanted: [], early: [] };

test(
  'one broker',
  async () => {
    using folder = new Scratch();
    const place = { address: '127.77.8.1:10911', folder: folder.path, options };
    let broker = await startBroker(place);
    try {
      const outcome = await account(place.address, async () => {
        await broker.process.stop('SIGKILL');
        broker = await startBroker(place);
      });
      expect(outcome).toMatchObject(expected);
    } finally {
      await broker.process.stop('SIGKILL');
    }
  },
  LIMIT_MS,
);

test(
  'the masters of a group of three',
  async () => {
    using folder = new Scratch();
    using network = loopback(HOSTS, '127.77.10');
    await using cluster = new Cluster({ network, folder: folder.path, settings: options });
    await cluster.heal();
    const outcome = await account(cluster.groupAddress, async () => {
      await cluster.master.kill();
      await cluster.heal();
    });
    expect(outcome).toMatchObject(expected);
  },
  LIMIT_MS,
);
