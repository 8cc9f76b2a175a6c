import { expect, test } from 'vitest';
import { RECORD } from '../../../protocol/mod.ts';
import { ENFORCED_TLS, withClosedCluster } from '../../../test/fakes/closed-cluster.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { recordSource } from './record-source.ts';

test('a configured pair that demands signatures and TLS repairs its log, without useTLS', async () => {
  await withClosedCluster({}, async (cluster) => {
    const tls = ENFORCED_TLS.filter((setting) => !setting.startsWith('useTLS'));
    const both = [...tls, 'brokerName=pair', `logScanBytesPerSecond=${2 ** 30}`];
    const master = await cluster.startGroup('first', both);
    await cluster.startGroup('second', [...both, 'brokerRole=SLAVE', 'brokerId=1']);
    const path = `${STORE}/commitlog/${'0'.repeat(20)}`;
    const before = master.readFile(path)[RECORD.flag];
    master.flipBit(path, RECORD.flag);
    await cluster.sleep(5000);
    expect(master.readFile(path)[RECORD.flag]).toBe(before);
  });
});

test('a broker that stops does not give up a record that it has asked for', async () => {
  const simulation = new Simulation(1);
  const runtime = simulation.host('broker').boot();
  const state = { isStopped: false, isGivenUp: false };
  const source = recordSource({
    runtime,
    elections: { findOthers: () => Promise.resolve(undefined) },
    driver: { requiredCopies: 2 },
    lifetime: state,
  } as never);
  const checks = { isValid: () => true, resembles: () => true, findWitnesses: () => [] };
  void source({ offset: 0, ...checks }).then(() => (state.isGivenUp = true));
  state.isStopped = true;
  await simulation.run(5000);
  expect(state.isGivenUp).toBe(false);
});

test.each([
  ['no other broker exists', 1, 1, 'nowhere'],
  ['the store knows of another broker', 2, 1, undefined],
  ['the settings declare another broker', 1, 2, undefined],
])(
  'a record is lost for good only if all brokers were asked: %s',
  async (_, groupSize, totalReplicas, verdict) => {
    // Controllers that have lost their data list no broker that is away.
    const source = recordSource({
      config: { totalReplicas },
      state: { saved: { groupSize } },
      elections: { quorum: { voters: [1] }, findOthers: () => Promise.resolve([]) },
      driver: { requiredCopies: 1 },
      role: { isStandby: false },
      lifetime: { isStopped: false },
    } as never);
    const checks = { isValid: () => true, resembles: () => true, findWitnesses: () => [] };
    expect(await source({ offset: 0, ...checks })).toBe(verdict);
  },
);
