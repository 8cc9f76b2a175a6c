import { expect, test } from 'vitest';
import { connect } from '../../../admin/mod.ts';
import { brokerConfig } from '../../../test/fakes/broker-world.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { ONE_CONTROLLER } from '../../../test/simulation/life/cluster.ts';
import { judgeElectedGroups, judgeSyncMaster } from './copies.ts';
import { Survey } from './survey.ts';

const findingsOf = ({ findings }: Survey): string =>
  findings.map(({ text, verdict }) => `${verdict}: ${text}`).join('\n');

test.each([
  ['brokerRole=SYNC_MASTER inSyncReplicas=1', [], /^blocks: .*Start a slave/],
  ['brokerRole=SYNC_MASTER inSyncReplicas=1', [false], /^blocks: .*Start a slave/],
  ['brokerRole=SYNC_MASTER inSyncReplicas=1', [true], /^differs: .*will wait for one/],
  ['brokerRole=SYNC_MASTER', [false, true], /^$/],
  ['brokerRole=SYNC_MASTER enableAutoInSyncReplicas=true', [], /^$/],
  ['brokerRole=ASYNC_MASTER', [], /^$/],
])('a master with %s, whose slaves are in sync: %j', async (settings, slaves, expected) => {
  const survey = new Survey();
  const replicas = slaves.map((isInSync) => ({ address: 'slave', behindBytes: 0, isInSync }));
  const config = brokerConfig(settings.split(' '));
  await judgeSyncMaster(survey, 'it', config, () => Promise.resolve({ replicas }));
  expect(findingsOf(survey)).toMatch(expected);
});

test('a group with controllers blocks while it lacks a majority, or a broker that it declares', async () => {
  const group = new Group(1, undefined, ONE_CONTROLLER);
  group.durability = { allAckInSyncStateSet: true, minInSyncReplicas: 1 };
  group.grow(3);
  await group.heal();
  const runtime = group.simulation.host('person').boot();
  const { direct } = connect(runtime, { nameServers: ['names:9876'] });
  const check = async (...more: string[]): Promise<string> => {
    const elected = ['enableControllerMode=true', 'controllerAddr=c0:1;c0:9878'];
    const config = brokerConfig(['brokerName=group', ...elected, ...more]);
    const survey = new Survey();
    survey.brokers.push({ config, settings: new Map(), isInContainer: false });
    await group.simulation.settle(judgeElectedGroups(survey, direct));
    return findingsOf(survey);
  };
  expect(await check('totalReplicas=3')).toBe('');
  expect(await check('totalReplicas=4')).toMatch(/^blocks: it has 3 brokers.*totalReplicas=4/);
  expect(await check('controllerAddr=c0:1')).toMatch(/^blocks: it could not be checked/);
  for (const [index, host] of group.replicas().entries()) {
    await group.stop(host);
    await group.simulation.run(5000);
    expect(await check()).toMatch(index === 0 ? /^$/ : /^blocks: 1 of its 3 brokers are in sync/);
  }
});
