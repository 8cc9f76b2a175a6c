/**
 * Brokers killed again and again while clients send messages of every kind, as
 * `test/simulation/clients/message-kinds.ts` lists them. `npm run chaos` kills more often.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import { isSearch } from '../levels/level.ts';
import { MessageKinds, OUTCOME_MS, SHORT_WAITS } from '../simulation/clients/message-kinds.ts';
import { GROUP, specOf } from './group.ts';

const KILLS = isSearch ? Number(process.env['GANTRY_KILLS'] ?? 100) : 5;
const PAUSE_MS = 1000;
const LOAD = { senders: 16, pauseMs: 20 };
const LIMIT_MS = KILLS * 20_000 + 120_000;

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

test.each(['single', 'controllers'] as const)(
  'no kind of message is lost, early or unwanted when masters are killed: %s',
  async (replication) => {
    const spec = specOf({ replication, settings: SHORT_WAITS });
    await using cluster = await ProcessCluster.start(spec, { hasGroupAddresses: true });
    const { address } = cluster.requireMaster(GROUP);
    const broker = replication === 'single' ? address : cluster.groupAddressOf(GROUP);
    const outcome = await account(broker, async () => {
      await cluster.requireMaster(GROUP).kill();
      await cluster.heal();
    });
    expect(outcome).toMatchObject({ lost: [], unwanted: [], early: [] });
  },
  LIMIT_MS,
);
