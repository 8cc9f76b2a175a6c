import { expect, test } from 'vitest';
import { TEAMS, teamObject } from '../test/tenants/team-objects.ts';
import { TenantWorld } from '../test/tenants/tenant-world.ts';
import { consumerGroupReconciler } from './entities/consumergroup/reconciler.ts';
import { tenantReconciler } from './entities/tenant/reconciler.ts';
import { topicReconciler } from './entities/topic/reconciler.ts';
import { userReconciler } from './entities/user/reconciler.ts';
import { KubeError, keyText, resources } from './kube/mod.ts';

const RECONCILERS = {
  User: userReconciler(),
  Topic: topicReconciler(),
  ConsumerGroup: consumerGroupReconciler(),
  Tenant: tenantReconciler(),
};
const [RED, BLUE] = ['red/gantry-limits.shop.red', 'blue/gantry-limits.shop.blue'];

const withTeams = (body: (world: TenantWorld) => Promise<void>) =>
  TenantWorld.run(RECONCILERS, async (world) => {
    await world.apply(...TEAMS);
    await body(world);
  });

const mapsOf = ({ context }: TenantWorld) =>
  context.caches
    .of(resources.configMaps)
    .all()
    .filter(({ metadata }) => metadata.labels?.['gantrymq.io/tenant'] !== undefined);
const placesOf = (world: TenantWorld) => mapsOf(world).map(({ metadata }) => keyText(metadata));
const shownToRed = (world: TenantWorld) =>
  mapsOf(world).find(({ metadata }) => keyText(metadata) === RED)?.data as Record<string, string>;

test('a team finds its limits and use in its namespace, and nothing of other teams', () =>
  withTeams(async (world) => {
    await world.put('Tenant', 'shop/red', { limits: { topics: 5, storedBytes: '1Ki' } });
    expect(placesOf(world).toSorted()).toEqual([BLUE, RED]);
    expect(shownToRed(world)).toMatchObject({ cluster: 'shop/it', prefixes: 'red%' });
    expect(shownToRed(world)['limits']).toMatch(
      /^topics +1 +5$[^]*^groups +1 +not set$[^]*^users +1 +100$[^]*^storedBytes +0 +1024$/m,
    );
    await world.put('Topic', 'red/more', { topicName: 'red%more' });
    expect(shownToRed(world)['limits']).toMatch(/^topics +2 +5$/m);
    expect(JSON.stringify(shownToRed(world))).not.toContain('blue');
  }));

test('what the brokers do not say is unknown, not 0 or the last value', () =>
  withTeams(async (world) => {
    world.replaceCalls({ tenantUse: () => Promise.resolve(undefined) });
    await world.apply();
    expect(shownToRed(world)['limits']).toMatch(/^users +unknown +100$/m);
    world.replaceCalls({ tenants: () => Promise.resolve(undefined) });
    await world.apply();
    expect(shownToRed(world)['limits']).toMatch(/^topics +unknown +unknown$/m);
  }));

test('the figures leave a namespace that is taken back or contested, and go with their Tenant', () =>
  withTeams(async (world) => {
    await world.put('Tenant', 'shop/red', { namespaces: ['test'] });
    expect(placesOf(world).toSorted()).toEqual([BLUE, 'test/gantry-limits.shop.red']);
    await world.put('Tenant', 'shop/red', { namespaces: ['red', 'blue'] });
    expect(placesOf(world)).toEqual([RED]);
    await world.delete(teamObject('Tenant', 'shop/red'));
    expect(world.find('Tenant', 'shop/red')).toBeUndefined();
    expect(placesOf(world)).toEqual([BLUE]);
  }));

test('a second Tenant object with the name of a tenant neither shows nor removes its figures', () =>
  withTeams(async (world) => {
    const copy = teamObject('Tenant', 'shop/copy', { tenantName: 'red', namespaces: ['plain'] });
    await world.apply(copy);
    expect(placesOf(world).toSorted()).toEqual([BLUE, RED]);
    world.kube.writes.length = 0;
    await world.delete(copy);
    expect(world.kube.writes.filter((write) => write.includes('configmaps'))).toEqual([]);
  }));

test('a namespace that is not watched, is missing or refuses the ConfigMap holds up nothing', () =>
  withTeams(async (world) => {
    const { kube } = world;
    kube.unwatched.add('later');
    await world.put('Tenant', 'shop/red', { namespaces: ['red', 'later'] });
    expect(placesOf(world)).toHaveLength(2);
    kube.unwatched.clear();
    const eventsAfter = async (status: number, message: string) => {
      const error = new KubeError(message, { status, reason: '' });
      kube.refusal = { plural: 'configmaps', error };
      kube.events.length = 0;
      await RECONCILERS.Tenant.reconcile(world.find('Tenant', 'shop/red') as never, world.context);
      expect(world.said('Tenant', 'shop/red')).toMatch(/^Synced/);
      return kube.events;
    };
    expect(await eventsAfter(404, 'no namespace')).toEqual([]);
    expect(await eventsAfter(403, 'exceeded quota')).toEqual(['LimitsNotShown: exceeded quota']);
  }));
