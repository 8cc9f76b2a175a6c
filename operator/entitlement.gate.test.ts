/**
 * After any edits of Tenants, Users and namespaces, no credentials that a namespace has obtained reach
 * into a tenant that does not list this namespace now.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DirectAdmin } from '../client/mod.ts';
import { byLevel } from '../test/levels/level.ts';
import { allowing, teamObject } from '../test/tenants/team-objects.ts';
import { TenantWorld } from '../test/tenants/tenant-world.ts';
import { consumerGroupReconciler } from './entities/consumergroup/reconciler.ts';
import { tenantReconciler } from './entities/tenant/reconciler.ts';
import { topicReconciler } from './entities/topic/reconciler.ts';
import { userReconciler } from './entities/user/reconciler.ts';

const RECONCILERS = {
  User: userReconciler(),
  Topic: topicReconciler(),
  ConsumerGroup: consumerGroupReconciler(),
  Tenant: tenantReconciler(),
};

const NAMESPACES = ['one', 'two'];
const TENANTS = ['red', 'blue'];
/** No edit gives the tenant `green` to a namespace. */
const OWNERS = [...TENANTS, 'green'];
const CALLS = { connectTimeoutMs: 1000, callTimeoutMs: 60_000, connectionsMax: 1 };
const WIDE = allowing('Pub Topic:*');
const STATES = {
  ready: {},
  full: { limits: { users: 1 } },
  refused: { prefixes: ['rmq_sys_'] },
  invalid: { limits: { storedBytes: '100m' } },
};
const USERS = [
  allowing('All *'),
  allowing(...OWNERS.map((one) => `Pub Topic:${one}%a`)),
  allowing('Pub Topic:a\u00A0'),
  { ...WIDE, password: { secretName: 'missing' } },
  { ...WIDE, tenant: 'green' },
  { type: 'TenantAdmin' },
];

const someNamespace = fc.constantFrom(...NAMESPACES);
const someTenant = fc.constantFrom(...TENANTS);
const putTenant = fc.record({
  tenant: someTenant,
  state: fc.constantFrom('ready', 'ready', 'full', 'refused', 'invalid'),
  namespaces: fc.subarray(NAMESPACES),
});
const someEdit = fc.oneof(
  { arbitrary: putTenant, weight: 4 },
  fc.record({ deleted: someTenant }),
  fc.record({ allowed: fc.subarray(NAMESPACES) }),
  fc.record({ namespace: someNamespace, spec: fc.constantFrom(...USERS) }),
  fc.record({ byHand: fc.constant('green') }),
);
type Edit = typeof someEdit extends fc.Arbitrary<infer Value> ? Value : never;

class Teams {
  readonly #world: TenantWorld;
  /** By tenant. An invalid Tenant takes no namespace back. */
  readonly #entitled = new Map<string, readonly string[]>();
  readonly #obtained = new Map<string, Record<'accessKey' | 'secretKey' | 'namespace', string>>();

  constructor(world: TenantWorld) {
    this.#world = world;
  }

  async edit(edit: Edit): Promise<void> {
    const world = this.#world;
    if ('tenant' in edit) {
      const { namespaces, state, tenant } = edit;
      const before = state === 'invalid' ? (this.#entitled.get(tenant) ?? []) : [];
      this.#entitled.set(tenant, [...before, ...namespaces]);
      const spec = { ...STATES[state], namespaces, otherUsers: 'Disable' };
      world.kube.put(teamObject('Tenant', `shop/${tenant}`, spec));
    } else if ('deleted' in edit) {
      // The steps of the guide.
      await this.edit({ tenant: edit.deleted, state: 'ready', namespaces: [] });
      await world.delete(teamObject('Tenant', `shop/${edit.deleted}`));
    } else if ('allowed' in edit) world.putCluster(edit.allowed);
    else if ('spec' in edit) world.kube.put(oldUser(edit.namespace, edit.spec));
    else await world.access.putTenant(world.cluster.master, { name: edit.byHand });
    await world.apply();
  }

  /** Each namespace keeps all its passwords, and its administrators make users without a resource. */
  async obtain(): Promise<void> {
    const { cluster } = this.#world;
    for (const namespace of NAMESPACES) {
      for (const name of ['old', ...TENANTS]) {
        const own = this.#world.credentialsOf(`${namespace}/${name}`);
        if (own.accessKey === '') continue;
        this.#obtained.set(own.secretKey, { ...own, namespace });
        const accessKey = `${name}%made-${this.#obtained.size}`;
        await using users = DirectAdmin.start(cluster.runtimeOf(own), CALLS);
        const settings = { password: accessKey, tenant: name, isTenantAdmin: true };
        const [made] = await Promise.allSettled([
          users.createUser(cluster.master, accessKey, settings),
        ]);
        if (made.status === 'fulfilled') {
          this.#obtained.set(accessKey, { accessKey, secretKey: accessKey, namespace });
        }
      }
    }
  }

  async findBreaches(): Promise<string[]> {
    const { access, cluster } = this.#world;
    const breaches = [];
    const users = (await access.users(cluster.master)) ?? [];
    // Each failed sign-in would slow the next ones.
    const enabled = users.flatMap((one) => (one.userStatus === 'enable' ? one.username : []));
    for (const { name } of (await access.tenants(cluster.master)) ?? []) {
      for (const { namespace, ...credentials } of this.#obtained.values()) {
        if (
          this.#entitled.get(name)?.includes(namespace) ||
          !enabled.includes(credentials.accessKey)
        ) {
          continue;
        }
        const { code } = await cluster.send(credentials, `${name}%a`);
        if (code === 0) breaches.push(`${credentials.accessKey} of ${namespace} reaches ${name}`);
      }
    }
    return breaches;
  }
}

/** A User from the time before the tenants. */
function oldUser(namespace: string, spec: object) {
  return teamObject('User', `${namespace}/old`, { userName: namespace, ...spec });
}

function play(edits: readonly Edit[]): Promise<void> {
  return TenantWorld.run(RECONCILERS, async (world) => {
    const teams = new Teams(world);
    world.replaceCalls({ tenantUse: () => Promise.resolve(undefined) });
    world.putCluster(NAMESPACES);
    await world.apply(
      ...OWNERS.map((one) => teamObject('Topic', `shop/${one}`, { topicName: `${one}%a` })),
      ...NAMESPACES.flatMap((namespace) => [
        oldUser(namespace, WIDE),
        ...TENANTS.map((one) =>
          teamObject('User', `${namespace}/${one}`, {
            userName: `${one}%${namespace}`,
            type: 'TenantAdmin',
          }),
        ),
      ]),
    );
    expect(await world.sends('one/old', 'green%a')).toBe(true);
    for (const edit of edits) {
      await teams.obtain();
      await teams.edit(edit);
      expect(await teams.findBreaches()).toEqual([]);
    }
  });
}

test('no credentials of a namespace reach a tenant that does not list it', () =>
  fc.assert(fc.property(fc.array(someEdit, { minLength: 8, maxLength: 8 }), play), {
    numRuns: byLevel({ quick: 1, gate: 5, search: 300 }),
    endOnFailure: true,
  }));
