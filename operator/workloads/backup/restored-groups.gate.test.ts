/**
 * The reconciler of broker sets restores from backups whose groups it does not know. Pods are played, but
 * each takes the real decision of a broker, so both sides must understand each other.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { API_VERSION, type BrokerSetStatus, parseRoleFile } from '../../../manifest/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { playSet } from '../../../test/fakes/operator/played-sets.ts';
import { BROKER_KEYS } from '../../../test/fakes/operator/scaled-cluster.ts';
import { byLevel } from '../../../test/levels/level.ts';
import { type Backup, backupsOf, chooseBackups } from '../../../test/s3/listed-backups.ts';
import { type KubeObject, resources } from '../../kube/mod.ts';
import { brokerSetReconciler } from '../brokerset/reconciler.ts';

const s3 = { endpoint: 'https://s3.example.com', bucket: 'mq', secretName: 's3' };
const reconciler = brokerSetReconciler(BROKER_KEYS);

type LiveSet = KubeObject & { readonly status?: BrokerSetStatus };

class Restoring {
  /** For each group that has started: its name in the backups, or `empty` and its permission. */
  readonly begun = new Map<string, string>();
  readonly stalls: string[] = [];
  readonly #addresses: string[] = [];
  readonly #otherGroups = new Map<string, readonly string[]>();
  readonly #backups: readonly Backup[];
  readonly kube = new KubeContext(
    new Proxy({}, { get: (_all, name) => async (to: string) => this.#answer(name, to) }),
  );

  constructor(backups: readonly Backup[]) {
    this.#backups = backups.toSorted((one, other) => one.timeMs - other.timeMs);
  }

  put(name: string, more: object = {}, annotations = {}): this {
    const restore = { s3, cluster: 'shop', groupPrefix: `shop-${name}` };
    const spec = { nameServers: { addresses: ['ns:9876'] }, clusterName: 'it', restore, ...more };
    const metadata = { name, annotations };
    const set = { apiVersion: API_VERSION, kind: 'BrokerSet', metadata, spec };
    this.kube.put(JSON.parse(JSON.stringify(set)) as never);
    return this;
  }

  async run(rounds = 8): Promise<void> {
    const { caches } = this.kube.context;
    for (let round = 0; round < rounds; round++) {
      for (const { metadata } of caches.of(resources.statefulSets).all()) this.#play(metadata.name);
      for (const set of caches.of<LiveSet>(resources.brokerSets).all()) {
        await reconciler.reconcile(set, this.kube.context);
        this.stalls.push(...[this.said('Stalled', set.metadata.name) ?? []].flat());
      }
    }
  }

  statusOf(name = 'main'): BrokerSetStatus | undefined {
    return this.kube.find<LiveSet>(resources.brokerSets, name)?.status;
  }

  said(type: string, name = 'main'): string | undefined {
    const found = this.statusOf(name)?.conditions?.find((one) => one.type === type);
    return found && `${found.reason}: ${found.message}`;
  }

  fileOf(group: string) {
    type File = KubeObject & { data: Record<string, string> };
    return parseRoleFile(
      this.kube.find<File>(resources.configMaps, group)?.data['broker.conf'] ?? '',
    );
  }

  #play(group: string): void {
    const name = `${group}-0`;
    // A pod that has ended waits longer than the test.
    if (this.kube.find(resources.pods, name) !== undefined) return;
    const claims = this.kube.context.caches.of(resources.claims).all();
    playSet(this.kube, group);
    for (const claim of claims) this.kube.put(claim as never);
    const message = this.begun.has(group) ? undefined : this.#start(group);
    const pod = this.kube.find<KubeObject & { status: object }>(resources.pods, name);
    const lastState = { terminated: { exitCode: 1, message } };
    const ended = { state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState };
    const podIP = `10.0.0.${this.#addresses.push(group)}`;
    const status = message ? { containerStatuses: [ended] } : { ...pod?.status, podIP };
    this.kube.put({ ...pod, status } as never);
  }

  /** Returns the output of a broker that does not start. */
  #start(name: string): string | undefined {
    const { restoreGroup: group, restoreSetGroups = '', ...file } = this.fileOf(name);
    if (group === undefined) {
      this.begun.set(name, `empty${file['brokerPermission'] === '0' ? ', closed' : ''}`);
      return undefined;
    }
    const wish = {
      cluster: 'shop',
      id: '',
      group,
      until: '',
      setGroups: restoreSetGroups.split(';'),
    };
    try {
      this.#otherGroups.set(name, chooseBackups(this.#backups, wish).otherGroups);
    } catch (error) {
      return `Cannot restore group "${group}": ${(error as Error).message}\n`;
    }
    this.begun.set(name, `${group}${file['brokerPermission'] === '0' ? ', closed' : ''}`);
    return undefined;
  }

  #answer(request: string | symbol, address: string): object | undefined {
    if (request !== 'brokerFacts') return undefined;
    const brokerName = this.#addresses[Number(/(\d+):/.exec(address)?.[1]) - 1] ?? '';
    const otherBackedUpGroups = this.#otherGroups.get(brokerName);
    const pending = { delayed: new Map(), timed: 0, transactions: 0 };
    return { brokerName, clusterName: 'it', brokerId: 0, pending, otherBackedUpGroups };
  }
}

const indexes = (maxLength: number, minLength = 0) =>
  fc.uniqueArray(fc.nat(4), { minLength, maxLength });

test('whatever the count, each group of the backups is restored unless it is retired, and stays', () =>
  fc.assert(
    fc.asyncProperty(
      indexes(4, 1),
      fc.option(fc.integer({ min: 1, max: 3 }), { nil: undefined }),
      indexes(1),
      async (backedUp, groups, retire) => {
        const wanted = backedUp.filter((index) => !retire.includes(index));
        fc.pre(wanted.length > 0 && retire.every((index) => index <= (groups ?? 1)));
        const world = new Restoring(backedUp.flatMap((at) => backupsOf(`shop-main-${at}`, at)));
        await world.put('main', { groups, retire }).run();
        const restored = [...world.begun].filter(([, from]) => from !== 'empty, closed');
        expect(new Map(restored)).toEqual(
          new Map(wanted.map((index) => [`main-${index}`, `shop-main-${index}`])),
        );
        expect([world.said('Restored'), world.stalls]).toEqual([
          expect.stringMatching(/^Done/),
          [],
        ]);
        const shown = () => ({
          said: world.said('Restored'),
          files: [...world.begun.keys()].map((group) => world.fileOf(group)),
          groups: world.statusOf()?.groupStatus?.map(({ name, drain }) => [name, drain]),
        });
        const before = shown();
        expect(before.groups).toEqual([...world.begun.keys()].sort().map((it) => [it, undefined]));
        await world.put('main', { groups, retire, restore: undefined }).run(2);
        expect(shown()).toEqual({ ...before, said: undefined });
        await world.put('main', { groups, retire }).run(2);
        expect(shown()).toEqual(before);
      },
    ),
    { numRuns: byLevel({ quick: 8, gate: 15, search: 300 }) },
  ));

const TWO_SETS = ['main-0', 'main-1', 'logs-0', 'logs-1'].flatMap((it) => backupsOf(`shop-${it}`));

test('restored messages keep their retention without `restore`, and later groups begin empty', async () => {
  const world = new Restoring(TWO_SETS);
  await world.put('main', { retire: [1] }).run();
  await world.put('main', { retire: [1], restore: undefined }).run();
  const { metadata } = world.kube.find(resources.brokerSets, 'main') as KubeObject;
  expect(world.fileOf('main-0')['retentionStartsAt']).toBe(metadata.creationTimestamp);
  await world.put('main', { groups: 2 }).run();
  expect(Object.fromEntries(world.begun)).toEqual({
    'main-0': 'shop-main-0',
    'main-1': 'empty, closed',
  });
});

test('they also keep it in a set that is created again on its claims', async () => {
  const world = new Restoring(backupsOf('shop-main-0'));
  await world.put('main').run();
  const { retentionStartsAt = 'none' } = world.fileOf('main-0');
  const { kube } = world;
  kube.put({ kind: 'BrokerSet', metadata: { name: 'main', finalizers: [] } } as never);
  kube.delete(resources.brokerSets, 'main');
  for (const kind of Object.values(resources).filter((one) => one !== resources.claims)) {
    for (const { metadata } of kube.context.caches.of(kind).all()) kube.delete(kind, metadata.name);
  }
  await world.put('main', { restore: undefined }).run();
  expect(world.statusOf()?.groupStatus?.[0]).not.toHaveProperty('restore');
  expect(world.fileOf('main-0')).toMatchObject({ retentionStartsAt });
});

test.each([0, 1])(
  '`restore` fills nothing of a cluster that ran with %i groups',
  async (groups) => {
    const world = new Restoring(TWO_SETS);
    await world.put('main', { groups, restore: undefined }).run();
    await world.put('main', { groups: 2 }).run();
    await world.put('logs').run();
    expect([...world.begun.values()]).toEqual(Array(3).fill(expect.stringMatching(/^empty/)));
    expect(world.said('Restored')).toMatch(/^Skipped/);
  },
);

test('another count ends the rule, so the set can shrink', async () => {
  const world = new Restoring([...TWO_SETS, ...backupsOf('shop-main-2')]);
  await world.put('main').run();
  await world.put('main', { groups: 2 }).run(2);
  const leaving = world.statusOf()?.groupStatus?.filter(({ drain }) => drain !== undefined);
  expect(leaving?.map(({ name }) => name)).toEqual(['main-2']);
});

test('a set that the manifest does not name is reported, and restored when it is added', async () => {
  const world = new Restoring(TWO_SETS);
  await world.put('main').run();
  expect(world.said('Restored')).toMatch(/^Partial: .* have shop-logs-0, shop-logs-1, which/);
  await world.put('fresh').run();
  expect([world.begun.get('fresh-0'), world.said('Restored', 'fresh')]).toEqual([
    'empty',
    'Done: fresh-0 has begun empty',
  ]);
  await world.put('logs').run();
  expect([world.begun.get('logs-0'), world.begun.get('logs-1')]).toEqual([
    'shop-logs-0',
    'shop-logs-1',
  ]);
  expect([world.said('Restored'), world.statusOf()?.restore?.leftOut]).toEqual([
    expect.stringMatching(/^Done/),
    '',
  ]);
});

test('a group whose backups ended days before is reported, and not brought back', async () => {
  const world = new Restoring([0, 50, 0].flatMap((ago, at) => backupsOf(`shop-main-${at}`, ago)));
  await world.put('main').run();
  expect([...world.begun.keys()].sort()).toEqual(['main-0', 'main-2']);
  expect(world.said('Restored')).toMatch(/^Partial: the backups also have shop-main-1, which/);
});

test('a misspelt set fails, and begins empty without `restore` only if a person says so', async () => {
  const world = new Restoring(TWO_SETS);
  await world.put('mian').run();
  expect(world.said('Restored', 'mian')).toMatch(/^Failed: .* only of shop-logs-0/);
  await world.put('mian', { restore: undefined }).run();
  const [, step] = /approve=([\w-]+)/.exec(world.said('Stalled', 'mian') ?? '') ?? [];
  expect(world.fileOf('mian-0')).toHaveProperty('restoreGroup');
  await world.put('mian', { restore: undefined }, { 'gantrymq.io/approve': step }).run();
  expect(world.statusOf('mian')?.groupStatus?.[0]?.restore).toBe('Empty');
  expect(Object.keys(world.fileOf('mian-0')).join()).not.toMatch(/restore|brokerPermission/);
});
