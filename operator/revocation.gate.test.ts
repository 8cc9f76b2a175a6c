/** Every state of a User that is older than its Tenant, with every way to take its rights away. */
import { expect, test } from 'vitest';
import { isAtLeast } from '../test/levels/level.ts';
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

const WIDE = allowing('Pub Topic:*', 'Pub Topic:red%*');

/** What the team changes, once before the Tenant exists and once after. */
const CHANGES = {
  nothing: {},
  narrow: allowing('Pub Topic:red%*'),
  address: { policies: [{ resource: 'Topic:red%*', actions: ['Pub'], sourceIps: ['10.0.0.*'] }] },
  subject: { certificateSubject: 'web', password: { enabled: true } },
  invalid: allowing('Pub Topic:a\u00A0'),
  secret: { password: { secretName: 'missing' } },
  tenant: { tenant: 'blue' },
  unmanaged: {},
};

const USERS = Object.entries(CHANGES).flatMap(([change, spec]) =>
  ['before', 'after'].map((when) => ({
    key: `red/${change}-${when}`,
    when,
    spec,
    isManaged: change !== 'unmanaged',
  })),
);

function objectOf({ key, spec, isManaged }: (typeof USERS)[number], more: object = {}) {
  const object = teamObject('User', key, { ...WIDE, ...spec, ...more });
  Object.assign(object.metadata.annotations, { 'gantrymq.io/managed': String(isManaged) });
  return object;
}

const TENANTS = {
  ready: {},
  full: { limits: { users: 1 } },
  'keeping rules': { keepExistingRules: true },
  refused: { prefixes: ['red%', 'b'] },
};

const WAYS: Readonly<Record<string, (world: TenantWorld) => Promise<void>>> = {
  'the namespace is taken back': (world) => world.put('Tenant', 'shop/red', { namespaces: [] }),
  'the Tenant is deleted': (world) => world.delete(teamObject('Tenant', 'shop/red')),
  'the team disables it': (world) =>
    world.apply(...USERS.map((user) => objectOf(user, { enabled: false }))),
  'the team deletes it': (world) => world.delete(...USERS.map((user) => objectOf(user))),
};

const CASES = Object.entries(TENANTS).flatMap(([state, spec]) =>
  Object.entries(WAYS).map(([way, take]) => ({ state, spec, way, take })),
);

/** Each state and each way once. */
const DIAGONAL = CASES.filter((_, index) => index % (Object.keys(WAYS).length + 1) === 0);

test.each(isAtLeast('release') ? CASES : DIAGONAL)(
  'with a Tenant that is $state, no User sends after $way',
  (one) =>
    TenantWorld.run(RECONCILERS, async (world) => {
      const changed = (when: string) =>
        USERS.filter((user) => user.when === when).map((user) => objectOf(user));
      const senders = async (topic: string) => {
        const sent = await Promise.all(USERS.map(({ key }) => world.sends(key, topic)));
        return USERS.filter((_user, index) => sent[index]);
      };
      world.putCluster(['red']);
      await world.apply(
        ...['red', 'blue'].map((team) =>
          teamObject('Topic', `shop/${team}`, { topicName: `${team}%a` }),
        ),
        ...USERS.map(({ key }) => teamObject('User', key, WIDE)),
      );
      world.putCluster([]);
      await world.apply(
        ...changed('before'),
        teamObject('Tenant', 'shop/blue'),
        teamObject('Tenant', 'shop/red', { namespaces: ['red'], ...one.spec }),
      );
      await world.apply(...changed('after'));
      expect(await senders('red%a')).toEqual(USERS);
      expect(await senders('blue%a')).toEqual([]);
      await one.take(world);
      const left = USERS.filter(({ isManaged }) => !isManaged && one.way.startsWith('the team'));
      expect(await senders('red%a')).toEqual(left);
    }),
);
