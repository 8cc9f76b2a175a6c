import { expect, test } from 'vitest';
import {
  ATTEMPTS,
  allowing,
  TEAMS,
  type TeamObject,
  teamObject,
} from '../test/tenants/team-objects.ts';
import { TenantWorld } from '../test/tenants/tenant-world.ts';
import { consumerGroupReconciler } from './entities/consumergroup/reconciler.ts';
import { tenantReconciler } from './entities/tenant/reconciler.ts';
import { topicReconciler } from './entities/topic/reconciler.ts';
import { userReconciler } from './entities/user/reconciler.ts';
import { KubeError, type KubeObject, keyText, resources } from './kube/mod.ts';

const RECONCILERS = {
  User: userReconciler(),
  Topic: topicReconciler(),
  ConsumerGroup: consumerGroupReconciler(),
  Tenant: tenantReconciler(),
};

const saidOf = (world: TenantWorld, { kind, metadata }: TeamObject) =>
  world.said(kind, keyText(metadata));
const reasonsOf = (world: TenantWorld, objects: readonly TeamObject[]) =>
  [...new Set(objects.map((one) => saidOf(world, one).split(':')[0]))].join();
const OF_RED = TEAMS.filter(({ metadata }) => metadata.namespace === 'red');
const DATA_OF_RED = OF_RED.filter(({ kind }) => kind !== 'User');
const RED = teamObject('Tenant', 'shop/red', { namespaces: ['red'] });

const withTeams = (body: (world: TenantWorld) => Promise<void>) =>
  TenantWorld.run(RECONCILERS, async (world) => {
    await world.apply(...TEAMS);
    await body(world);
  });

test('each attempt on another team is refused with its reason, and neither its age nor its deletion helps', () =>
  TenantWorld.run(RECONCILERS, async (world) => {
    const attempts = ATTEMPTS.map(({ object }) => object);
    await world.apply(...attempts, ...TEAMS);
    for (const { object, reason, said } of ATTEMPTS) {
      expect(saidOf(world, object)).toContain(said);
      expect(reasonsOf(world, [object])).toBe(reason);
    }
    expect(reasonsOf(world, TEAMS)).toBe('Synced');
    const stored = await world.stored();
    expect(stored.topics).toMatchObject([{ perm: 6 }, { perm: 6 }]);
    expect(stored.users.filter(({ userType }) => userType === 'Normal')).toHaveLength(2);
    const seen = world.kube.events.length;
    await world.delete(...attempts);
    expect([await world.stored(), world.kube.events.slice(seen)]).toEqual([stored, []]);
    expect(await world.sends('red/app', 'red%orders')).toBe(true);
    expect(await world.sends('red/app', 'blue%orders')).toBe(false);
  }));

test('a tenant takes its names from those who had them, who can no longer delete them', () =>
  TenantWorld.run(RECONCILERS, async (world) => {
    const topic = teamObject('Topic', 'plain/old', { topicName: 'red%orders' });
    await world.apply(topic, teamObject('Topic', 'plain/news'));
    await world.put('User', 'plain/wide', allowing('Pub Topic:*', 'Pub Topic:red%orders'));
    expect(await world.sends('plain/wide', 'red%orders')).toBe(true);
    await using users = world.cluster.users;
    await users.putTenant(world.cluster.master, 'red', {});
    await world.delete(topic);
    expect((await world.stored()).topics).toHaveLength(2);
    expect(world.said('User', 'plain/wide')).toContain('reaches into tenant red');
    expect(await world.sends('plain/wide', 'red%orders')).toBe(false);
    expect(await world.sends('plain/wide', 'news')).toBe(true);
  }));

test('a team adopts the users of its tenant and no others, and may have an administrator', () =>
  withTeams(async (world) => {
    await using users = world.cluster.users;
    for (const tenant of ['', 'blue', 'red']) {
      const userName = `red%of-${tenant}`;
      await users.createUser(world.cluster.master, userName, { password: 'by hand', tenant });
      await world.put('User', `red/x${tenant}`, { userName, type: 'TenantAdmin' });
      expect(world.said('User', `red/x${tenant}`)).toMatch(
        tenant === 'red' ? /^Synced/ : /another team/,
      );
      expect(await world.sends(`red/x${tenant}`, 'red%orders')).toBe(tenant === 'red');
    }
    expect(await world.sends('red/xred', 'blue%orders')).toBe(false);
    await world.put('User', 'shop/boss', { type: 'TenantAdmin' });
    expect(world.said('User', 'shop/boss')).toContain('only a user of a tenant');
    await world.put('User', 'shop/boss', { tenant: 'blue' });
    expect(await world.sends('shop/boss', 'blue%orders')).toBe(true);
  }));

test('a Tenant shows its users without a resource, and disables only these when it is told to', () =>
  withTeams(async (world) => {
    await using users = world.cluster.users;
    for (const tenant of ['red', 'blue']) {
      await users.createUser(world.cluster.master, `${tenant}%made`, { password: 'x', tenant });
    }
    await world.put('User', 'blue/shield', { userName: 'red%made' });
    await world.put('User', 'shop/boss', { tenant: 'red' });
    await world.put('User', 'red/kept', { userName: 'red%kept', deletionPolicy: 'Retain' });
    await world.delete(teamObject('User', 'red/kept'));
    const otherUsers = ['red%kept', 'red%made'];
    expect(world.find('Tenant', 'shop/red')?.status).toMatchObject({ otherUsers });
    const { context } = world;
    world.replaceCalls({ disableUser: () => Promise.resolve({ refused: 'no' }) });
    await world.put('Tenant', 'shop/red', { otherUsers: 'Disable' });
    expect(saidOf(world, RED)).toMatch(/^InvalidConfig: spec.otherUsers/);
    world.replaceCalls({ users: () => Promise.resolve(undefined) });
    await world.apply();
    expect(world.find('Tenant', 'shop/red')?.status).toMatchObject({
      otherUsers,
      phase: 'Updating',
    });
    world.context = context;
    await world.apply();
    expect(world.kube.events.join().match(/Disabled user/g)).toHaveLength(2);
    const disabled = (await world.stored()).users.filter((one) => one.userStatus === 'disable');
    expect(disabled.map(({ username }) => username)).toEqual(otherUsers);
    expect(reasonsOf(world, TEAMS)).toBe('Synced');
    expect(world.find('Tenant', 'shop/red')?.status).not.toHaveProperty('otherUsers');
  }));

test.each([
  [{}, ['red%made']],
  [{ otherUsers: 'Keep' }, []],
])('the deletion of a Tenant with %o disables these users without a resource: %o', (spec, names) =>
  withTeams(async (world) => {
    await using users = world.cluster.users;
    for (const tenant of ['red', 'blue']) {
      await users.createUser(world.cluster.master, `${tenant}%made`, { password: 'x', tenant });
    }
    await world.put('Tenant', 'shop/red', spec);
    const { context } = world;
    world.replaceCalls({ disableUser: () => Promise.resolve({ refused: 'no' }) });
    await world.delete(RED);
    expect(world.find('Tenant', 'shop/red') !== undefined).toBe(names.length > 0);
    world.context = context;
    await world.apply();
    const disabled = (await world.stored()).users.filter((one) => one.userStatus === 'disable');
    const byHand = disabled.filter(({ username }) => username?.endsWith('%made'));
    expect(byHand.map(({ username }) => username)).toEqual(names);
    expect(world.find('Tenant', 'shop/red')).toBeUndefined();
  }),
);

test('grants end with their Topic, even if the topic stays', () =>
  withTeams(async (world) => {
    const grants = [{ tenant: 'red', actions: ['Pub'] }];
    await world.put('Topic', 'blue/orders', { grants, deletionPolicy: 'Retain' });
    await world.put('User', 'red/app', allowing('Pub Topic:blue%orders'));
    expect(await world.sends('red/app', 'blue%orders')).toBe(true);
    await world.delete(teamObject('Topic', 'blue/orders'));
    expect(world.find('Topic', 'blue/orders')).toBeUndefined();
    expect(await world.sends('red/app', 'blue%orders')).toBe(false);
    expect(await world.sends('blue/app', 'blue%orders')).toBe(true);
  }));

test('only the owner grants a topic, and the end of a grant blocks no other change of a user', () =>
  withTeams(async (world) => {
    const grant = (...tenants: string[]) =>
      world.put('Topic', 'blue/orders', {
        grants: tenants.map((tenant) => ({ tenant, actions: ['Pub'] })),
      });
    await world.put('Topic', 'shop/news', { grants: [{ tenant: 'red', actions: ['Pub'] }] });
    expect(world.said('Topic', 'shop/news')).toMatch(/^InvalidGrant.*no Tenant owns/);
    const topics = ['blue%orders', 'news', 'red%orders'];
    const open = () => Promise.all(topics.map((topic) => world.sends('red/app', topic)));
    await world.put('User', 'red/app', allowing(...topics.map((topic) => `Pub Topic:${topic}`)));
    expect(await open()).toEqual([false, false, true]);
    await world.put('Tenant', 'shop/red', {
      grants: topics.map((topic) => ({ topic, actions: ['Pub'] })),
    });
    expect(world.said('Tenant', 'shop/red')).toMatch(/^InvalidGrant.*belongs to tenant blue/);
    expect(await open()).toEqual([false, true, true]);
    await grant('nobody', 'red');
    expect(world.said('Topic', 'blue/orders')).toMatch(/^InvalidGrant.*no tenant nobody/);
    await world.put('Tenant', 'shop/red', { grants: [] });
    expect(await open()).toEqual([true, false, true]);
    await grant();
    world.kube.delete(resources.secrets, 'app-credentials', 'red');
    await world.apply();
    expect(await open()).toEqual([false, false, true]);
    await world.put('User', 'red/app', { enabled: false });
    expect(await open()).toEqual([false, false, false]);
    const grants = [{ tenant: 'red', actions: ['Pub', 'Sub'] }];
    const received = async () => (await world.stored()).tenants.flatMap((one) => one.received);
    await world.put('Topic', 'blue/orders', { grants });
    // It has unread messages, so it waits.
    await world.delete(teamObject('Topic', 'blue/orders'));
    expect(await received()).toMatchObject([{ actions: ['Sub'] }]);
    await world.put('Topic', 'blue/orders', { deletionPolicy: 'Retain' });
    expect(await received()).toEqual([]);
  }));

test('a grant of a Tenant outlasts the move of its topic into another, until that is closed', () =>
  withTeams(async (world) => {
    await world.put('Topic', 'plain/news', {});
    await world.put('Tenant', 'shop/red', { grants: [{ topic: 'news', actions: ['Pub'] }] });
    await world.put('User', 'red/app', allowing('Pub Topic:news'));
    for (const keepExistingRules of [true, false]) {
      await world.put('Tenant', 'shop/press', {
        prefixes: ['news'],
        namespaces: ['plain'],
        keepExistingRules,
      });
      expect(await world.sends('red/app', 'news')).toBe(keepExistingRules);
    }
  }));

test('a second object for a user neither blocks it nor keeps it from being disabled', () =>
  withTeams(async (world) => {
    await world.put('User', 'plain/old', allowing('Pub Topic:news'));
    await world.put('Topic', 'plain/news', {});
    await world.put('Tenant', 'shop/press', { prefixes: ['news'], namespaces: ['plain'] });
    await world.put('User', 'plain/second', { userName: 'old', enabled: false });
    expect(await world.sends('plain/old', 'news')).toBe(true);
    await world.put('Tenant', 'shop/press', { namespaces: [] });
    expect(await world.sends('plain/old', 'news')).toBe(false);
  }));

test('a status shows the lag of no group of another team', () =>
  withTeams(async (world) => {
    const real = world.access;
    const findTopicContents = async (address: string, topic: string) => {
      const found = await real.findTopicContents(address, topic);
      const consumerOffsets = new Map([
        ['red%billing', 1],
        ['blue%billing', 2],
      ]);
      return {
        ...(found as object),
        queues: [{ queueId: 7, offsetMin: 0, offsetMax: 50, consumerOffsets }],
      };
    };
    world.replaceCalls({ findTopicContents });
    await world.put('Topic', 'red/orders', { queues: { read: 1, write: 1 } });
    const status = JSON.stringify(world.find('Topic', 'red/orders')?.status);
    expect(status).toMatch(/another team has messages.*red%billing has 49/);
    expect(status).not.toMatch(/blue|has 48/);
  }));

const WITHOUT_TENANT: readonly [string, (world: TenantWorld) => unknown, string, boolean][] = [
  ['is deleted', (world) => world.delete(RED), 'NamespaceNotAllowed', false],
  [
    'loses the namespace',
    (world) => world.put('Tenant', 'shop/red', { namespaces: [] }),
    'NamespaceNotAllowed',
    false,
  ],
  [
    'leaves it to allowedNamespaces',
    (world) => {
      world.putCluster(['red']);
      return world.delete(RED);
    },
    'OutsideTenant,NamespaceNotAllowed',
    false,
  ],
  [
    'shares it with another',
    (world) => world.put('Tenant', 'shop/blue', { namespaces: ['blue', 'red'] }),
    'NamespaceConflict',
    true,
  ],
  [
    'cannot be read',
    (world) => {
      const list = () => Promise.reject(new KubeError('no', { status: 403, reason: 'Forbidden' }));
      world.context = { ...world.context, client: { ...world.context.client, list } };
      return world.delete(RED);
    },
    'NamespaceNotAllowed',
    true,
  ],
  [
    'is invalid',
    (world) => world.put('Tenant', 'shop/red', { limits: { storedBytes: '100m' } }),
    'TenantNotReady',
    true,
  ],
  [
    'is unknown to brokers that are too old',
    (world) =>
      world.replaceCalls({
        tenants: () => Promise.resolve([]),
        putTenant: () => Promise.resolve({ refused: ' request type 52063 not supported' }),
      }),
    'TenantNotReady',
    true,
  ],
];

test.each(WITHOUT_TENANT)(
  'when its Tenant %s, a namespace gains nothing and deletes only its users',
  (_what, change, reasons, goesOn) =>
    withTeams(async (world) => {
      const { topics, groups } = await world.stored();
      await change(world);
      await world.put('User', 'red/app', allowing('All *'));
      expect(reasonsOf(world, OF_RED)).toBe(reasons);
      expect(await world.sends('red/app', 'red%orders')).toBe(goesOn);
      expect(await world.sends('red/app', 'blue%orders')).toBe(false);
      await world.put('User', 'red/app', { enabled: false });
      expect(await world.sends('red/app', 'red%orders')).toBe(false);
      await world.delete(...OF_RED);
      expect(OF_RED.filter(({ kind, metadata }) => world.find(kind, keyText(metadata)))).toEqual(
        reasons === 'TenantNotReady' ? DATA_OF_RED : [],
      );
      expect(await world.stored()).toMatchObject({ topics, groups });
      expect(await world.access.findUser(world.cluster.master, 'red%app')).toBe('none');
    }),
);

test('no data is deleted while no broker tells the tenants, and users work again with their Tenant', () =>
  withTeams(async (world) => {
    await world.delete(RED);
    await world.apply(RED);
    expect(await world.sends('red/app', 'red%orders')).toBe(true);
    const stored = await world.stored();
    world.replaceCalls({ tenants: () => Promise.resolve(undefined) });
    await world.delete(...DATA_OF_RED);
    expect([await world.stored(), reasonsOf(world, DATA_OF_RED)]).toEqual([stored, 'Deleting']);
  }));

test('a Tenant needs auth, free prefixes and the namespace of its cluster', () =>
  withTeams(async (world) => {
    await world.put('Tenant', 'shop/wide', { prefixes: ['r'], namespaces: ['wide'] });
    await world.put('Topic', 'wide/orders', { topicName: 'red%orders' });
    await world.put('Tenant', 'red/blue', { namespaces: ['red'] });
    await world.put('Tenant', 'shop/home', { namespaces: ['shop'] });
    expect(world.said('Tenant', 'shop/wide')).toContain('overlaps "red%"');
    expect(world.said('Topic', 'wide/orders')).not.toMatch(/^Synced/);
    expect(world.said('Tenant', 'red/blue')).toMatch(/^InvalidSpec/);
    expect(world.said('Tenant', 'shop/home')).toMatch(/^NamespaceConflict/);
    expect(reasonsOf(world, TEAMS)).toBe('Synced');
    world.putCluster([], {});
    await world.apply();
    expect(reasonsOf(world, TEAMS)).toBe('AuthDisabled');
  }));

test('a limit refuses with its reason until it is removed, and the status has the use', () =>
  withTeams(async (world) => {
    await world.put('Tenant', 'shop/red', {
      limits: { users: 1, topics: 1, groups: 1, storedBytes: '1Gi' },
    });
    const more = [
      teamObject('User', 'red/more', { userName: 'red%more' }),
      teamObject('Topic', 'red/more', { topicName: 'red%more' }),
      teamObject('ConsumerGroup', 'red/more', { groupName: 'red%more' }),
    ];
    await world.apply(...more);
    for (const one of more) {
      expect(saidOf(world, one)).toMatch(/^InvalidConfig.*enant red/);
    }
    expect(world.find('Tenant', 'shop/red')?.status).toMatchObject({ use: { users: 1 } });
    await world.put('Tenant', 'shop/red', { limits: {} });
    expect(reasonsOf(world, more)).toBe('Synced');
  }));

test('a new broker group gets tenants, grants and users, also before it finds the others', () =>
  withTeams(async (world) => {
    await world.put('Topic', 'blue/orders', { grants: [{ tenant: 'red', actions: ['Pub'] }] });
    await world.put('User', 'red/app', allowing('Pub Topic:blue%orders'));
    for (const [name = '', ...settings] of [['alone', 'namesrvAddr='], ['known']]) {
      await world.startGroup(name, ...settings);
      const to = `${name}:10911`;
      expect(await world.access.copyMetadata({ from: world.cluster.master, to })).toEqual({
        groups: 2,
        topics: 2,
      });
      expect(await world.sends('red/app', 'blue%orders', to)).toBe(true);
      world.serve(name);
      // A limit below the use keeps no topic from the next group.
      await world.put('Tenant', 'shop/red', { limits: { queues: 1 } });
    }
    await world.apply();
    expect(reasonsOf(world, TEAMS)).toBe('Synced');
  }));

test('the steps of the guide move a cluster into tenants and back, and no send is refused', () =>
  TenantWorld.run(RECONCILERS, async (world) => {
    world.putCluster(['red', 'blue']);
    const objects = [
      teamObject('Topic', 'red/orders'),
      teamObject('Topic', 'blue/invoices'),
      teamObject('User', 'red/web', allowing('Pub Topic:*')),
      teamObject('User', 'blue/clerk', allowing('Pub Topic:invoices', 'Pub Topic:orders')),
    ];
    await world.apply(...objects);
    const uses = [
      ['red/web', 'orders'],
      ['blue/clerk', 'orders'],
      ['blue/clerk', 'invoices'],
    ] as const;
    // Under load, the rates in the status would never settle.
    world.replaceCalls({ tenantUse: () => Promise.resolve(undefined) });
    world.check = async () => {
      for (const [user, topic] of uses) expect(await world.sends(user, topic)).toBe(true);
    };
    const putTenants = async (fields: object) => {
      for (const [team, prefix] of Object.entries({ red: 'orders', blue: 'invoices' })) {
        await world.put('Tenant', `shop/${team}`, {
          prefixes: [prefix],
          namespaces: [team],
          ...fields,
        });
      }
    };
    const members = async () => (await world.stored()).users.flatMap(({ tenant }) => tenant ?? []);
    await putTenants({ keepExistingRules: true });
    expect(world.said('User', 'blue/clerk')).toMatch(/Topic:orders is outside.*kept for now/);
    await world.put('User', 'red/web', allowing('Pub Topic:orders', 'Pub Topic:invoices'));
    expect(await world.sends('red/web', 'invoices'), 'a new rule').toBe(false);
    await world.put('User', 'red/web', allowing('Pub Topic:orders'));
    await world.put('Topic', 'red/orders', { grants: [{ tenant: 'blue', actions: ['Pub'] }] });
    world.putCluster([]);
    await putTenants({ keepExistingRules: false });
    expect([reasonsOf(world, objects), await members()]).toEqual(['Synced', ['blue', 'red']]);

    world.putCluster(['red', 'blue']);
    await putTenants({ keepExistingRules: true, deletionPolicy: 'Delete' });
    await putTenants({ namespaces: [] });
    await world.delete(RED, teamObject('Tenant', 'shop/blue'));
    await world.put('Topic', 'red/orders', { grants: [] });
    expect([reasonsOf(world, objects), (await world.stored()).tenants]).toEqual(['Synced', []]);
  }));

test('a User with a subject has a password only while it asks for one, or the cluster refuses the subject', () =>
  withTeams(async (world) => {
    const { master } = world.cluster;
    await world.put('User', 'red/app', { serviceAccountName: 'web', password: { enabled: true } });
    expect(world.said('User', 'red/app')).toMatch(/^SignInDisabled.*auth.serviceAccounts/);
    expect(await world.sends('red/app', 'red%orders')).toBe(true);
    await world.put('User', 'red/app', { password: {} });
    expect(await world.sends('red/app', 'red%orders')).toBe(true);
    const auth = { enabled: true, serviceAccounts: { enabled: true } };
    const cluster = world.kube.find(resources.rocketMQClusters, 'it') as KubeObject;
    world.kube.put({ ...cluster, spec: { ...(cluster.spec as object), auth } });
    await world.apply();
    expect(await world.sends('red/app', 'red%orders')).toBe(false);
    const oidc = { issuer: 'kubernetes', subject: 'system:serviceaccount:blue:web' };
    await world.put('User', 'red/other', { userName: 'red%other', oidc });
    expect(world.said('User', 'red/other')).toMatch(/^InvalidSpec/);
    await world.put('User', 'red/other', {
      oidc: { issuer: 'corp', subject: '7' },
      certificateSubject: 'CN=a,O=b',
    });
    expect(world.kube.find(resources.secrets, 'other-credentials', 'red')).toBeUndefined();
    await world.delete(RED);
    expect((await world.stored()).users.filter(({ tenant }) => tenant === 'red')).toMatchObject([
      { hasPassword: false, tokenSubject: 'kubernetes:system:serviceaccount:red:web' },
      { tokenSubject: 'corp:7', certificateSubject: 'CN=a,O=b', userStatus: 'disable' },
    ]);
    await using users = world.cluster.users;
    await users.createUser(master, 'tool', { certificateSubject: 'CN=tool', hasPassword: false });
    await world.put('User', 'plain/tool', { certificateSubject: 'CN=tool' });
    expect(world.said('User', 'plain/tool')).toContain('belongs to another team');
  }));
