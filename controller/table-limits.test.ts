import { expect, test } from 'vitest';
import { RemotingClient } from '../network/remoting/mod.ts';
import { loadConfig } from '../runtime/config/mod.ts';
import { sleep } from '../runtime/mod.ts';
import { simulated } from '../test/simulation/mod.ts';
import { BrokerGroups } from './broker-groups.ts';
import { controllerSchema } from './config.ts';
import { startController } from './main.ts';
import { requireRoom, requireShortSet, WholeStateReads } from './table-limits.ts';

const applicationOf = (brokerName: string, brokerId: number) =>
  ({
    kind: 'apply-broker-id',
    clusterName: 'c',
    brokerName,
    brokerId,
    checkCode: `a${brokerId};1`,
  }) as const;

test.each([
  ['groups', 2000, (index: number) => applicationOf(`g${index}`, 1)],
  ['brokers of a group', 256, (index: number) => applicationOf('g', index + 1)],
  ['brokers of all groups', 8000, (index: number) => applicationOf(`g${index % 1000}`, index + 1)],
])('the state has a limit of %s, and a repeated request still fits', (_, count, commandAt) => {
  const groups = new BrokerGroups();
  for (let index = 0; index < count - 1; index++) groups.apply(commandAt(index));
  requireRoom(groups, commandAt(count - 1));
  groups.apply(commandAt(count - 1));
  expect(() => requireRoom(groups, commandAt(count))).toThrow('the limits are');
  expect(() => requireRoom(groups, commandAt(0))).not.toThrow();
});

test('only a few requests for the whole history wait at a time', async () => {
  const reads = new WholeStateReads();
  const results = await Promise.allSettled(Array.from({ length: 20 }, () => reads.run(() => 1)));
  expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(8);
  expect(await reads.run(() => 1)).toBe(1);
});

test('a set of replicas is no longer than a group can be', () => {
  expect(() => requireShortSet(Array<number>(257).fill(1))).toThrow('the limit is 256');
});

test('heartbeats of unknown brokers cannot fill the memory, nor keep a registered one out', () =>
  simulated(1, async (runtime) => {
    const host = { name: 'n', address: '10.0.0.1', homeFolder: '/home', environment: {} };
    const { config } = loadConfig(controllerSchema, { host });
    await using controller = await startController(runtime, config);
    await sleep(runtime.clock, 100);
    await using client = new RemotingClient(runtime);
    const ask = async (code: number, fields: Record<string, string>) => {
      const request = { code, fields: { clusterName: 'c', brokerName: 'g', ...fields } };
      const address = `127.0.0.1:${controller.address.port}`;
      return (await client.call(address, request, { timeoutMs: 3000 })).remark;
    };
    const beat = (id: number, brokerAddr = `a${id}`) => ask(904, { brokerAddr, brokerId: `${id}` });
    await ask(1013, { appliedBrokerId: '1', registerCheckCode: 'a1;1' });
    for (let id = 2; id < 34; id++) expect(await beat(id)).toBe('Heart beat success');
    expect(await beat(34)).toContain('too many brokers are not registered');
    expect(await beat(1)).toBe('Heart beat success');
    expect(await beat(1, 'x'.repeat(301))).toContain('the limit is 300');
    await sleep(runtime.clock, 60_000);
    expect(await beat(34)).toBe('Heart beat success');
  }));
