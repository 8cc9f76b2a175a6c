import { expect, test } from 'vitest';
import { DirectAdmin, newGroupConfig } from '../../client/mod.ts';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { byLevel } from '../../test/levels/level.ts';
import { BROKER_A, BROKER_B } from '../../test/simulation/clusters/specs.ts';
import { copyGroups } from './metadata-copy.ts';

const LIMITS = { connectTimeoutMs: 1000, callTimeoutMs: 5000, connectionsMax: 4 };
/** 7,500 groups with long names have more than 4 MiB. */
const COUNT = byLevel({ quick: 10, gate: 7500 });

test('groups are copied although they exceed one request, and one has a name too long for a new group', () =>
  withAdminWorld(2, async ({ runtime }) => {
    await using admin = DirectAdmin.start(runtime, LIMITS);
    const [from, to] = [BROKER_A, BROKER_B];
    const old = [newGroupConfig('g'.repeat(255))];
    await expect(admin.putGroups(from, old)).rejects.toThrow('at most 248 are allowed');
    await admin.putGroups(from, old, { isCopy: true });
    const names = Array.from({ length: COUNT }, (_, index) => `${index}`.padStart(248, 'g'));
    await admin.putGroups(from, names.map(newGroupConfig));

    await copyGroups(admin, { from, to, onlyAdds: true });
    const copied = await admin.groupConfigs(to);
    expect(copied.filter(({ groupName }) => groupName.startsWith('ggg'))).toHaveLength(COUNT + 1);
  }));
