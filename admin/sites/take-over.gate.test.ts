import { expect, test } from 'vitest';
import { startSites } from '../../test/fakes/site-pair.ts';
import { readSiteGroups } from './site-groups.ts';

test('a cancelled switchover says so, and its standby is as complete as before', async () => {
  const pair = await startSites({ groups: [] });
  const { simulation } = pair;
  const settings = (other: string) => ['brokerName=a', `otherSiteAddr=${other}`];
  for (const name of ['a', 'a2']) {
    const quorum = ['minInSyncReplicas=2', 'allAckInSyncStateSet=true'];
    pair.startBroker('east', name, [...settings('west-a:10911'), ...quorum]);
  }
  pair.startBroker('west', 'a', settings('east-a:10911;east-a2:10911'));
  await simulation.run(15_000);
  const isMaster = (name: string) => pair.server(name).running.broker?.role.isMaster === true;
  const [master, replica] = isMaster('east-a') ? ['east-a', 'east-a2'] : ['east-a2', 'east-a'];
  const sentMs = pair.connect('west').runtime.clock.wallMs();
  expect(await pair.send(master)).toBe(0);
  await simulation.run(1000);
  const victims = [pair.server(replica).host];
  pair.server(master).running.broker?.role.onChange(() => {
    if (!isMaster(master)) victims.pop()?.pause(20_000);
  });
  await expect(pair.switchTo('west')).rejects.toThrow(/a: the switchover was cancelled/);
  const [group] = await simulation.settle(readSiteGroups(pair.connect('west')));
  expect(group?.completeUntilMs).toBeGreaterThan(sentMs);
  await simulation.run(25_000);
  expect(await pair.switchTo('west')).toEqual(['a']);
});
