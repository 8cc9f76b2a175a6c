import { expect, test } from 'vitest';
import { sleep } from '../../runtime/mod.ts';
import { pullHeader, sendHeader, withBroker } from '../../test/fakes/broker-world.ts';
import { HeldMemory } from './held-memory.ts';

const MIB = 2 ** 20;
const WAIT_MS = 20_000;
/** It counts as just over half a MiB: 95 fit into 48 MiB, and one more into the share. */
const FILTER = 'x'.repeat(MIB / 16);

test('the last quarter is for connections with few', () => {
  const memory = new HeldMemory(16 * MIB, () => undefined);
  const [greedy, modest] = [
    { host: 'greedy', port: 1 },
    { host: 'modest', port: 1 },
  ];
  const shares = Array.from({ length: 16 }, () => memory.take(greedy, MIB));
  expect(shares.filter(Boolean)).toHaveLength(13);
  expect(memory.take(modest, 1000)).toBeDefined();
});

const pull = (subVersion: number) => ({
  ...pullHeader({ queueOffset: 1, sysFlag: 6, suspendTimeoutMillis: WAIT_MS }),
  subscription: FILTER,
  subVersion,
});

const pop = () => ({
  consumerGroup: 'consumers',
  topic: 'orders',
  queueId: -1,
  maxMsgNums: 1,
  invisibleTime: 60_000,
  pollTime: WAIT_MS,
  bornTime: 0,
  initMode: 1,
  expType: 'TAG',
  exp: FILTER,
});

test.each([
  ['pulls with their own filters', 'PULL_MESSAGE', pull, 96],
  ['pulls with one filter', 'PULL_MESSAGE', () => pull(0), 150],
  ['pops', 'POP_MESSAGE', pop, 96],
] as const)('%s wait while there is memory, and give it back', (_, name, headerOf, expected) =>
  withBroker(
    [],
    async ({ ask, runtime }) => {
      await ask('SEND_MESSAGE', sendHeader(), Buffer.from('x'));
      for (let round = 0; round < 2; round++) {
        let waiting = 150;
        for (let at = 0; at < 150; at++) void ask(name, headerOf(at)).then(() => waiting--);
        await sleep(runtime.clock, WAIT_MS / 2);
        expect(waiting).toBe(expected);
        await sleep(runtime.clock, WAIT_MS);
      }
    },
    1,
    (disk) => void Object.assign(disk, { memoryBytes: 512 * MIB }),
  ),
);
