/** The snapshots that each log file gets, in a simulated group with controllers. */
import { expect, test } from 'vitest';
import { responseCodes } from '../../../protocol/mod.ts';
import { readBytes, replaceFile } from '../../../runtime/mod.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { replace } from '../../../test/planted-defects.ts';
import { ONE_CONTROLLER } from '../../../test/simulation/life/cluster.ts';
import { SubscriptionGroups } from '../../tables/groups/subscription-groups.ts';
import { MetadataJournal } from './journal.ts';
import { QueueChanges } from './queue-changes.ts';

const GROUPS_FILE = '/data/store/config/subscriptionGroup.json';

async function createGroup(group: Group, groupName: string): Promise<void> {
  const code = await group.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName });
  expect(code).toBe(responseCodes.SUCCESS);
}

/** What all replicas do for the topic and the group `quiet` when one of them returns. */
async function workAtReturn(missedFiles: number): Promise<{ changes: number; entries: number }> {
  const group = await Group.ofThree(ONE_CONTROLLER);
  const [, away] = group.roles;
  await group.send('quiet');
  await createGroup(group, 'quiet');
  await group.simulation.run(1000);
  await group.stop(away);
  await group.simulation.run(3000);
  const work = { changes: 0, entries: 0 };
  using _changes = replace(QueueChanges.prototype, 'add', (add) => (change) => {
    if (change.topic === 'quiet') work.changes++;
    add(change);
  });
  using _entries = replace(SubscriptionGroups.prototype, 'setEntry', (set) => (name, entry) => {
    if (name === 'quiet') work.entries++;
    set(name, entry);
  });
  for (let count = 0; count < 2 * missedFiles; count++) {
    await group.send('filler', 30_000);
    await group.simulation.run(300);
  }
  await group.heal();
  await group.simulation.run(1000);
  return work;
}

test('the work of a replica for the tables does not grow with the files that it missed', async () => {
  const work = await workAtReturn(0);
  expect(work).toEqual({ changes: 1, entries: 1 });
  expect(await workAtReturn(10)).toEqual(work);
});

test('snapshots that are larger than a file take at most half of the log', async () => {
  const group = await Group.ofThree(ONE_CONTROLLER);
  for (let index = 0; index < 300; index++) await createGroup(group, `group${index}`);
  await group.simulation.run(3000);
  const [start, messages, bytes] = [group.endOf(group.master), 100, 16_000];
  for (let sent = 0; sent < messages; sent++) {
    await group.send('filler', bytes);
    await group.simulation.run(300);
  }
  // The margin is for one snapshot, and for the unused ends of files.
  expect((group.endOf(group.master) - start) / (messages * bytes)).toBeLessThan(3);
});

test('a repair removes a group whose deletion has expired', async () => {
  const group = await Group.ofThree(ONE_CONTROLLER);
  const [master] = group.roles;
  await createGroup(group, 'deleted');
  await group.stop(master);
  const old = readBytes(master.boot().disk, GROUPS_FILE);
  master.kill();
  await group.heal();
  await group.handOverTo(master);
  await group.heal();
  const deletion = await group.answerOf('DELETE_SUBSCRIPTIONGROUP', { groupName: 'deleted' });
  expect(deletion).toMatchObject({ code: responseCodes.SUCCESS });
  await group.forget();
  for (const host of group.brokers) host.kill();
  const { disk } = master.boot();
  replaceFile(disk, GROUPS_FILE, old);
  replaceFile(disk, '/data/store/gantry-damage', `${GROUPS_FILE}\n`);
  master.kill();
  group.start(master);
  await group.simulation.run(1000);
  const answer = await group.answerOf('GET_ALL_SUBSCRIPTIONGROUP_CONFIG', {}, undefined, master);
  expect(old.toString()).toContain('"deleted"');
  expect(answer?.body.toString()).toContain('"TOOLS_CONSUMER"');
  expect(answer?.body.toString()).not.toContain('"deleted"');
});

test('requests do not wait for a snapshot that only a replica needs', async () => {
  const group = await Group.ofThree(ONE_CONTROLLER);
  const [, away] = group.roles;
  const needs: boolean[] = [];
  using _ = replace(MetadataJournal.prototype, 'writeSnapshot', (write, journal) => () => {
    const written = write();
    needs.push(journal.needsSnapshot);
    return written;
  });
  away.kill();
  await group.simulation.run(3000);
  await group.heal();
  expect(needs).toEqual([false]);
});
