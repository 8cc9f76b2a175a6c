/** Steps the operator's logic through edits of the security settings, and judges by rules of its own. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  brokenAdmissions,
  childrenOf,
  kinds,
  type RocketMQCluster,
  readObject,
  withSafeDefaults,
} from '../../../manifest/mod.ts';
import { runsOf } from '../../../test/levels/level.ts';
import type { GivenSecurity, LiveChild } from '../components.ts';
import { withHeldListeners } from '../held-listeners.ts';
import { nextSteps } from './security-steps.ts';

const CERTIFICATES = { mode: 'Enforcing', clientAuth: 'Required', clientCaSecretName: 'clients' };
const issuer = { type: 'Secret', secretName: 'own' };
const main = { name: 'main', replicas: 3 };
const service = { type: 'LoadBalancer' };
const grpc = { service, advertised: 'mq.example.com:8081' };
const [OFF, USERS] = [{ enabled: false }, { enabled: true }];

const CHOICES = {
  auth: [OFF, { enabled: true, logOnly: true }, USERS],
  tls: [{}, { mode: 'Disabled' }, { mode: 'Permissive' }, { mode: 'Enforcing' }, CERTIFICATES],
  nameServer: [{}, { service }],
  proxy: [
    {},
    { listeners: { grpc } },
    { listeners: { grpc: { ...grpc, allowUnauthenticated: true } } },
    { listeners: { grpc }, tls: { mode: 'Enforcing', issuer } },
    { listeners: { grpc }, tls: { mode: 'Enforcing', clientAuth: 'Required', issuer } },
  ],
};

const settings = fc.record({
  auth: fc.constantFrom<object>(...CHOICES.auth),
  tls: fc.constantFrom<object>(...CHOICES.tls),
  nameServer: fc.constantFrom<object>(...CHOICES.nameServer),
  proxy: fc.constantFrom<object>(...CHOICES.proxy),
});

interface Edit {
  readonly before: object;
  readonly after: object;
  /** Otherwise the cluster is from a release without the guards and the safe defaults. */
  readonly isNew: boolean;
}

/** A component, with each spec that one of its pods may have started with. */
interface Component {
  readonly kind: LiveChild['kind'];
  readonly name: string;
  readonly specs: readonly GivenSecurity[];
}

/** Reading takes most of the time, and the same few manifests come again and again. */
const knownClusters = new Map<string, RocketMQCluster>();
const knownComponents = new Map<string, Component>();

function clusterOf(fields: object): RocketMQCluster {
  const spec = { brokerSets: [main], ...fields };
  const head = { apiVersion: 'gantrymq.io/v1', kind: 'RocketMQCluster', metadata: { name: 'it' } };
  return knownClusters.getOrInsertComputed(JSON.stringify({ ...head, spec }), (text) => {
    const read = readObject('RocketMQCluster', JSON.parse(text));
    if (!('manifest' in read)) throw new Error(read.message);
    return read.manifest;
  });
}

function isAccepted({ before, after, isNew }: Edit): boolean {
  const { admissions } = kinds.RocketMQCluster;
  const [old, next] = [clusterOf(before).spec, clusterOf(after).spec];
  // Without a mode, a proxy has TLS. The Proxy's own guard refuses to take that away, and says why.
  const isDowngrade = !isNew && old.tls?.mode === undefined && next.tls?.mode === 'Disabled';
  if (isDowngrade) return false;
  const atCreation = isNew ? brokenAdmissions(admissions, old) : [];
  return [...atCreation, ...brokenAdmissions(admissions, next, old)].length === 0;
}

function componentsOf(cluster: RocketMQCluster): Component[] {
  return childrenOf(cluster).map(({ kind, manifest }) =>
    knownComponents.getOrInsertComputed(JSON.stringify(manifest), () => {
      const read = readObject(kind, manifest);
      if (!('manifest' in read)) throw new Error(read.message);
      return { kind, name: read.manifest.metadata.name, specs: [read.manifest.spec] };
    }),
  );
}

function reconcile(wanted: RocketMQCluster, components: readonly Component[]) {
  const live = components.map(({ kind, name, specs }) => {
    const spec = specs.at(-1) ?? {};
    return { kind, name, spec, security: spec, isSettled: specs.length === 1, annotations: {} };
  });
  const steps = nextSteps(wanted, live as unknown as LiveChild[], { tls: true, auth: true });
  const next = componentsOf(withHeldListeners(steps.cluster, live)).map((one, at) => {
    const [spec, specs] = [one.specs[0] ?? {}, components[at]?.specs ?? []];
    expect(brokenAdmissions(kinds[one.kind].admissions, spec, specs.at(-1))).toEqual([]);
    const isSame = JSON.stringify(spec) === JSON.stringify(specs.at(-1));
    return { ...one, specs: isSame ? specs : [...specs, spec] };
  });
  return { next, pending: steps.pending };
}

/** `logOnly` is live, so a pod may have that of any later spec. */
function isClosed({ specs }: Component): boolean {
  return specs.every(
    ({ tls, auth }, at) =>
      (tls?.mode === 'Enforcing' && tls.clientAuth === 'Required') ||
      (auth?.enabled === true && specs.slice(at).every((later) => later.auth?.logOnly !== true)),
  );
}

/** Replicas restart first. A master that signs may have passwords, and then refuses those that do not. */
function canReplicasSignIn({ kind, specs }: Component): boolean {
  const signs = specs.map(({ auth }) => auth?.enabled === true || auth?.serversSignIn === true);
  return (
    kind !== 'BrokerSet' || signs.every((does, at) => does || !signs.slice(0, at).includes(true))
  );
}

function summaryOf({ specs }: Component): unknown[] {
  const { tls, auth, ...rest } = specs.at(-1) ?? {};
  return [tls, auth?.enabled, auth?.logOnly, JSON.stringify(rest).includes('LoadBalancer')];
}

/** `slow` is the place of the component whose pods take two rounds longer at each step. */
function checkEdit({ before, after, isNew }: Edit, slow: number): void {
  const withDefaults = (fields: object) =>
    isNew ? withSafeDefaults(clusterOf(fields)) : clusterOf(fields);
  const wanted = withDefaults(after);
  const goal = componentsOf(wanted);
  let components = componentsOf(withDefaults(before));
  const staysClosed = components.map((one, at) => isClosed(one) && isClosed(goal[at] ?? one));
  let isDone = false;
  for (let round = 1; round <= 24 && !isDone; round++) {
    const { next, pending } = reconcile(wanted, components);
    const opened = next.filter((one, at) => staysClosed[at] && !isClosed(one));
    expect(opened.map(({ kind }) => kind)).toEqual([]);
    expect(next.every(canReplicasSignIn)).toBe(true);
    isDone = pending === undefined && next.every(({ specs }) => specs.length === 1);
    components = next.map((one, at) =>
      at === slow && round % 3 !== 0 ? one : { ...one, specs: one.specs.slice(-1) },
    );
  }
  expect(isDone).toBe(true);
  expect(components.map(summaryOf)).toEqual(goal.map(summaryOf));
}

const proxy = { listeners: { grpc } };
const byCertificates = { auth: OFF, tls: CERTIFICATES, proxy };
const byUsers = { auth: USERS, tls: { mode: 'Permissive' }, proxy };

test('each accepted edit ends, opens nothing that stays closed, and locks no replica out', async () => {
  const edit = fc.record({ before: settings, after: settings, isNew: fc.boolean() });
  const examples: [Edit, number][] = [
    [{ before: byCertificates, after: byUsers, isNew: true }, 2],
    [{ before: byUsers, after: byCertificates, isNew: true }, 2],
    [{ before: { auth: USERS }, after: { auth: OFF }, isNew: false }, 2],
    ...[{ auth: OFF }, { config: { authenticationEnabled: 'false' } }].map(
      (own): [Edit, number] => [
        {
          before: { auth: OFF },
          after: { auth: OFF, brokerSets: [{ ...main, ...own }] },
          isNew: true,
        },
        2,
      ],
    ),
  ];
  await fc.assert(
    fc.property((edit as fc.Arbitrary<Edit>).filter(isAccepted), fc.nat(4), checkEdit),
    {
      examples,
      numRuns: runsOf(200),
    },
  );
});
