import { expect, test } from 'vitest';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import * as admin from '../mod.ts';

test('an update keeps the settings that it does not name; a second creation is refused', () =>
  withAdminWorld(1, async ({ runtime }) => {
    await using connection = admin.connect(runtime, { nameServers: [NAME_SERVER] });
    await admin.createTopic(connection, 'T', { broker: 'broker-a', readQueues: 3 });
    expect(await admin.updateTopic(connection, 'T', { writeQueues: 2 })).toMatchObject([
      { brokerName: 'broker-a', readQueues: 3, writeQueues: 2 },
    ]);
    await expect(admin.createTopic(connection, 'T')).rejects.toMatchObject({
      code: 'TopicExists',
      message: 'Topic "T" is there already, on broker-a',
    });
  }));

test('an update says which read queues the broker keeps, and a later update keeps the wish', () =>
  withAdminWorld(1, async (world) => {
    await using connection = admin.connect(world.runtime, { nameServers: [NAME_SERVER] });
    await admin.createTopic(connection, 'T', { broker: 'broker-a' });
    await world.send('T', ['a']);
    const kept = [{ readQueues: 8, wantedReadQueues: 2, writeQueues: 2 }];
    const fewer = { readQueues: 2, writeQueues: 2 };
    expect(await admin.updateTopic(connection, 'T', fewer)).toMatchObject(kept);
    expect(await admin.updateTopic(connection, 'T', { perm: 4 })).toMatchObject(kept);
    expect(await admin.describeTopic(connection, 'T')).toMatchObject(kept);
  }));

test('a topic stays until the preview of its deletion is applied', () =>
  withAdminWorld(2, async ({ runtime }) => {
    await using connection = admin.connect(runtime, { nameServers: [NAME_SERVER] });
    await admin.createTopic(connection, 'T', { broker: 'broker-b' });
    const preview = await admin.previewTopicDeletion(connection, 'T');
    expect(preview.brokerNames).toEqual(['broker-b']);
    expect(await admin.describeRoute(connection, 'T')).toHaveLength(1);
    await admin.applyTopicDeletion(connection, preview);
    await expect(admin.describeRoute(connection, 'T')).rejects.toSatisfy(admin.isTopicMissing);
  }));
