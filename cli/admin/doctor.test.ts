import { expect, test } from 'vitest';
import { Admin } from '../../client/mod.ts';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { FakeInvocation } from '../../test/fakes/invocation.ts';
import { BROKER_A, NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import { doctor } from './doctor.ts';

test('prints the findings, and fails only if one is critical', () =>
  withAdminWorld(
    1,
    async (world) => {
      const healthy = world.terminal();
      await doctor(healthy, {});
      expect(healthy.printed).toEqual(['No problems found']);

      await using admin = Admin.start(world.runtime, { nameServers: NAME_SERVER });
      await admin.updateBrokerConfig(BROKER_A, { brokerPermission: '4' });
      expect(await world.json((it) => doctor(it, {}))).toMatchObject([
        { kind: 'masterReadOnly', severity: 'warning', subject: { name: 'broker-a' } },
      ]);

      const elsewhere = new FakeInvocation(world.runtime, '127.0.0.1:9877');
      await expect(doctor(elsewhere, {})).rejects.toMatchObject({ exit: 'Unhealthy' });
      expect(elsewhere.printed[0]).toMatch(/^critical {2}No name server answers: /);
    },
    1,
  ));
