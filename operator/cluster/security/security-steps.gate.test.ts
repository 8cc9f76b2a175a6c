import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { childrenOf, type RocketMQCluster, readObject } from '../../../manifest/mod.ts';
import { runsOf } from '../../../test/levels/level.ts';
import type { GivenSecurity, LiveChild } from '../components.ts';
import { findSecurityPatch } from '../leaving-sets.ts';
import { nextSteps } from './security-steps.ts';

const wish = fc.record({
  tls: fc.constantFrom(
    undefined,
    { mode: 'Permissive' },
    { mode: 'Enforcing' },
    { mode: 'Enforcing', clientAuth: 'Required' },
  ),
  auth: fc.constantFrom(undefined, { enabled: true, logOnly: true }, { enabled: true }),
});

function clusterOf(security: object): RocketMQCluster {
  const spec = { brokerSets: [{ name: 'main', replicas: 3 }], proxy: {}, ...security };
  const head = { apiVersion: 'gantrymq.io/v1alpha1', kind: 'RocketMQCluster' };
  const read = readObject(
    'RocketMQCluster',
    JSON.parse(JSON.stringify({ ...head, metadata: { name: 'it' }, spec })),
  );
  if (!('manifest' in read)) throw new Error(read.message);
  return read.manifest;
}

/** The place of a second broker set, which has left the spec and never finishes its drain. */
const LEAVING = 4;
const PLACES = [0, 1, 2, 3, LEAVING];

function patched(spec: GivenSecurity, patch: Readonly<Record<string, object>> = {}): GivenSecurity {
  const merged = { ...spec };
  for (const name of ['tls', 'auth'] as const) {
    const fields = Object.entries({ ...spec[name], ...patch[name] });
    if (name in patch) merged[name] = Object.fromEntries(fields.filter(([, it]) => it !== null));
  }
  return merged;
}

/** Each component has its spec, and pods with all the specs since it was last settled. */
class Components {
  readonly all: { kind: LiveChild['kind']; name: string; pods: GivenSecurity[] }[];

  constructor(cluster: RocketMQCluster) {
    this.all = childrenOf(cluster).map(({ kind, manifest }) => ({
      kind,
      name: (manifest['metadata'] as { name: string }).name,
      pods: [manifest['spec'] as GivenSecurity],
    }));
    const pods = this.all.find(({ kind }) => kind === 'BrokerSet')?.pods ?? [];
    this.all.push({ kind: 'BrokerSet', name: 'it-old', pods: [...pods] });
  }

  /** The operator may be killed after it has changed `count` of them. */
  reconcile(wanted: RocketMQCluster, count = Infinity): string | undefined {
    const live = this.all.map(
      ({ kind, name, pods }, at) =>
        ({
          kind,
          name,
          security: pods.at(-1),
          isDeleting: at === LEAVING,
          isSettled: at !== LEAVING && pods.length === 1,
          work: pods.length === 1 ? undefined : { reason: 'Applying' },
          annotations: {},
        }) as LiveChild,
    );
    const { cluster, pending } = nextSteps(wanted, live, { tls: true, auth: true });
    const children = childrenOf({ ...cluster, spec: clusterOf(cluster.spec).spec });
    for (const [at, { pods }] of this.all.slice(0, count).entries()) {
      const child = live[at] as LiveChild;
      const spec =
        at === LEAVING
          ? patched(child.security, findSecurityPatch(cluster, child))
          : (children[at]?.manifest['spec'] as GivenSecurity);
      if (JSON.stringify(spec) !== JSON.stringify(pods.at(-1))) pods.push(spec);
    }
    return pending;
  }

  settle(at: number): void {
    const { pods = [] } = this.all[at] ?? {};
    pods.splice(0, pods.length - 1);
  }

  modesAt(at: number): unknown[] {
    const { tls, auth } = this.all[at]?.pods.at(-1) ?? {};
    return [tls?.mode ?? 'Disabled', tls?.clientAuth ?? 'None', !!auth?.enabled, !!auth?.logOnly];
  }

  /** Except in proxies, `logOnly` is live. So a pod may have that of any later spec. */
  get problems(): string[] {
    const pods = this.all.flatMap(({ kind, pods: specs }) =>
      specs.map(({ tls, brokerTls, auth }, at) => ({
        calls: (kind === 'Proxy' ? brokerTls : tls)?.mode ?? 'Disabled',
        signs: auth?.enabled === true,
        refuses:
          auth?.enabled === true &&
          specs
            .slice(at, kind === 'Proxy' ? at + 1 : undefined)
            .some((later) => later.auth?.logOnly !== true),
      })),
    );
    const modes = new Set(pods.map(({ calls }) => calls));
    return [
      ...(modes.has('Disabled') && modes.has('Enforcing') ? ['tls'] : []),
      ...(pods.some(({ refuses }) => refuses) && pods.some(({ signs }) => !signs) ? ['auth'] : []),
    ];
  }
}

test('whenever the wish changes and the operator stops, no server refuses another, and the last wish is reached', async () => {
  const event = fc.oneof(
    fc.record({ wish }),
    fc.record({ changed: fc.nat(6) }),
    fc.record({ settled: fc.subarray(PLACES) }),
  );
  await fc.assert(
    fc.property(wish, fc.array(event, { maxLength: 30, size: 'max' }), (first, events) => {
      let wanted = clusterOf(first);
      const components = new Components(wanted);
      for (const one of events) {
        if ('wish' in one) wanted = clusterOf(one.wish);
        else if ('changed' in one) components.reconcile(wanted, one.changed);
        else for (const at of one.settled) components.settle(at);
        expect(components.problems).toEqual([]);
      }
      for (let round = 0; round < 4; round++) {
        components.reconcile(wanted);
        for (const at of PLACES) components.settle(at);
      }
      expect(components.reconcile(wanted)).toBeUndefined();
      const fresh = new Components(wanted);
      expect(components.all.slice(0, LEAVING)).toEqual(fresh.all.slice(0, LEAVING));
      expect(components.modesAt(LEAVING)).toEqual(fresh.modesAt(LEAVING));
    }),
    { numRuns: runsOf(40) },
  );
});

const own = { auth: { logOnly: true } };

test.each([
  { nameServer: own },
  { controller: own },
  { brokerSets: [{ name: 'main', replicas: 3, ...own }] },
  { proxy: own },
])("a component's own `auth.logOnly` is not passed on to the others: %j", (fields) => {
  const [components, wanted] = [new Components(clusterOf({})), clusterOf(fields)];
  for (let round = 0; round < 3; round++) components.reconcile(wanted);
  const lastSpecs = ({ all }: Components) => all.slice(0, LEAVING).map(({ pods }) => pods.at(-1));
  expect(lastSpecs(components)).toEqual(lastSpecs(new Components(wanted)));
});
