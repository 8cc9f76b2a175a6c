import { expect, test } from 'vitest';
import { Consumer } from '../../client/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../../test/fakes/real-cluster.ts';
import * as admin from '../mod.ts';

test("a message that Gantry's own consumer never finishes is named with its member", () =>
  withAdminWorld(1, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await it.createTopic('T');
    await it.send('T', ['a', 'poison', 'c', 'd', 'e', 'f']);
    await using _consumer = await Consumer.start(it.runtime, {
      nameServers: NAME_SERVER,
      group: 'g',
      subscriptions: { T: '*' },
      startFrom: 'first',
      onMessage: async ({ body }, signal) => {
        if (body.toString() === 'poison') await sleep(it.runtime.clock, 3_600_000, signal);
      },
    });
    await sleep(it.runtime.clock, 10_000);
    expect(await admin.diagnoseGroup(connection, 'g')).toMatchObject({ lag: 5, verdicts: [] });
    await sleep(it.runtime.clock, 25_000);
    const { verdicts, members, queues, lagMs } = await admin.diagnoseGroup(connection, 'g');
    const owners = members.map(({ clientId }) => clientId);
    expect(verdicts).toMatchObject([
      { kind: 'messageHoldsOffset', members: owners, messages: [{ topic: 'T', queueOffset: 1 }] },
    ]);
    expect(queues.find(({ lag }) => lag > 0)).toMatchObject({ owners, inFlight: 1, lagMs });
    expect(lagMs).toBeCloseTo(35_000, -4);
  }));

test('a diagnosis does not create the group that it is asked about', () =>
  withAdminWorld(1, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await expect(admin.diagnoseGroup(connection, 'g')).rejects.toThrow('no broker has it');
    expect(await admin.listGroups(connection)).toEqual([]);
  }));
