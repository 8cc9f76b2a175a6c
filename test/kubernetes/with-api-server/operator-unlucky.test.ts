/**
 * Problems of a cluster or its environment are reported where users look, and the report disappears
 * once the problem is solved. The test prints the messages. Pods are simulated.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { converged, gone } from '../campaigns/operations.ts';
import { type ClusterOptions, clusterManifest } from '../manifests.ts';
import { OperatorProcess } from '../operator-process.ts';
import { until } from '../until.ts';
import { type Plural, World } from '../world.ts';

type Kubectl = (args: readonly string[], input?: string) => Promise<string>;

interface Case {
  readonly namespace: string;
  readonly what: string;
  /** A manifest to apply before the cluster. */
  readonly setting?: string;
  /** Waits until the API server enforces the setting. Until then it would admit the cluster. */
  readonly untilEnforced?: (kubectl: Kubectl) => Promise<unknown>;
  readonly cluster?: ClusterOptions;
  readonly plural: Plural;
  readonly name: string;
  readonly condition: { readonly type: string; readonly reason: string };
  readonly says: string;
  /** A `kubectl` command that solves the problem, if a correct manifest is not sufficient. */
  readonly mending?: readonly string[];
  /** If false, the cluster cannot be repaired: it is deleted and created again. */
  readonly isMendable?: boolean;
}

const set = { plural: 'brokersets', name: 'it-broker' } as const;
const servers = { plural: 'nameservers', name: 'it' } as const;

const quota = (hard: string): string => `
apiVersion: v1
kind: ResourceQuota
metadata: { name: small }
spec: { hard: { ${hard} } }
`;
/** A quota counts only once its controller has written the status. */
const untilQuotaCounts = (kubectl: Kubectl): Promise<string> =>
  kubectl(['wait', 'resourcequota/small', '--for=jsonpath={.status.hard}', '--timeout=90s']);
const noQuota = ['delete', 'resourcequota', 'small'];
const taken = (annotations: string, labels = ''): string => `
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-it-broker-0-0
  annotations: { ${annotations} }
  labels: { ${labels} }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 1Gi } }
`;

const REFUSING_POLICY = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: cost-centre }
spec:
  matchConstraints:
    resourceRules:
      - { apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods] }
  validations:
    - { expression: '"cost-centre" in object.metadata.labels', message: pods need a cost centre }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: cost-centre }
spec:
  policyName: cost-centre
  validationActions: [Deny]
  matchResources:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: no-pods } }
`;

/** The API server loads policies once a second. */
function untilPolicyRefuses(kubectl: Kubectl): Promise<void> {
  const probe = () =>
    kubectl(['run', 'probe', '--image=probe:1', '--dry-run=server']).catch(String);
  return until(async () => (await probe()).includes('pods need a cost centre'), probe);
}

const cases: readonly Case[] = [
  {
    namespace: 'no-image',
    what: 'an image that does not exist',
    cluster: { image: 'absent:1' },
    ...set,
    condition: { type: 'Stalled', reason: 'ImagePull' },
    says: 'absent:1',
  },
  {
    namespace: 'no-class',
    what: 'a storage class that does not exist',
    cluster: { storageClass: 'golden' },
    ...set,
    condition: { type: 'VolumesReady', reason: 'NoStorageClass' },
    says: 'golden',
    isMendable: false,
  },
  {
    namespace: 'no-key',
    what: 'a key that no broker knows',
    cluster: { config: { maxMesageSize: '1048576' } },
    ...set,
    condition: { type: 'Stalled', reason: 'InvalidConfig' },
    says: 'maxMesageSize',
  },
  {
    namespace: 'no-value',
    what: 'a value that no broker takes',
    cluster: { config: { maxMessageSize: 'large' } },
    ...set,
    condition: { type: 'Stalled', reason: 'InvalidConfig' },
    says: 'maxMessageSize',
  },
  {
    namespace: 'few-claims',
    what: 'a quota without room for a claim',
    setting: quota("persistentvolumeclaims: '1'"),
    untilEnforced: untilQuotaCounts,
    ...set,
    condition: { type: 'Stalled', reason: 'QuotaExceeded' },
    says: 'exceeded quota: small',
    mending: noQuota,
  },
  {
    namespace: 'few-pods',
    what: 'a quota without room for a pod',
    setting: quota("pods: '1'"),
    untilEnforced: untilQuotaCounts,
    ...set,
    condition: { type: 'Stalled', reason: 'QuotaExceeded' },
    says: 'exceeded quota: small',
    mending: noQuota,
  },
  {
    namespace: 'few-objects',
    what: 'a quota without room for an object of the operator',
    setting: quota("count/services: '2'"),
    untilEnforced: untilQuotaCounts,
    ...set,
    condition: { type: 'Stalled', reason: 'QuotaExceeded' },
    says: 'exceeded quota: small',
    mending: noQuota,
  },
  {
    namespace: 'small-pods',
    what: 'a limit range that allows only smaller pods',
    setting: `
apiVersion: v1
kind: LimitRange
metadata: { name: small }
spec: { limits: [{ type: Pod, max: { memory: 1Mi } }] }
`,
    ...servers,
    condition: { type: 'Stalled', reason: 'PodRefused' },
    says: 'maximum memory usage per Pod is 1Mi',
    mending: ['delete', 'limitrange', 'small'],
  },
  {
    namespace: 'no-pods',
    what: 'an admission policy that refuses the pod',
    setting: REFUSING_POLICY,
    untilEnforced: untilPolicyRefuses,
    ...servers,
    condition: { type: 'Stalled', reason: 'PodRefused' },
    says: 'pods need a cost centre',
    mending: ['delete', 'validatingadmissionpolicybinding', 'cost-centre'],
  },
  {
    namespace: 'no-account',
    what: 'a service account that does not exist',
    cluster: { pod: { serviceAccountName: 'absent' } },
    ...set,
    condition: { type: 'Stalled', reason: 'PodRefused' },
    says: 'serviceaccount "absent" not found',
  },
  {
    namespace: 'no-node',
    what: 'nodes that do not take the pod',
    cluster: { pod: { nodeSelector: { disk: 'golden' } } },
    ...set,
    condition: { type: 'Stalled', reason: 'ProgressDeadline' },
    says: 'node',
  },
  {
    namespace: 'taken-claim',
    what: 'a claim that holds the data of another cluster',
    setting: taken('gantrymq.io/owner: BrokerSet/taken-claim/other/it-broker-0/other'),
    ...set,
    condition: { type: 'Stalled', reason: 'IdentityMismatch' },
    says: 'data-it-broker-0-0',
    mending: ['delete', 'pvc', 'data-it-broker-0-0'],
  },
  {
    namespace: 'taken-set',
    what: 'a StatefulSet of somebody else with the wanted name',
    setting: `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: it-broker-0 }
spec:
  replicas: 0
  serviceName: other
  selector: { matchLabels: { app: other } }
  template:
    metadata: { labels: { app: other } }
    spec: { containers: [{ name: other, image: 'other:1' }] }
`,
    ...set,
    condition: { type: 'Stalled', reason: 'ForeignObject' },
    says: 'it-broker-0',
    mending: ['delete', 'statefulset', 'it-broker-0'],
  },
];

let world: World;

beforeAll(async () => {
  const namespaces = cases.map(({ namespace }) => namespace);
  world = await World.start({
    isOnPaper: true,
    operator: { namespaces: namespaces.join() },
  });
  for (const namespace of [...namespaces, LIMITED]) {
    await world.server.kubectl(['create', 'namespace', namespace]);
  }
});

afterAll(() => world[Symbol.asyncDispose]());

/** Simulated pods are ready at once, so a short deadline is enough to recognize a stuck one. */
const SOON: ClusterOptions = { progressDeadline: '6s' };

/** The namespace of another operator. */
const LIMITED = 'limited';

async function messageOf(
  plural: Plural,
  name: string,
  wanted: Readonly<Record<string, string>>,
  place: string,
): Promise<string> {
  await world.awaitCondition(plural, name, wanted, place);
  const { status } = await world.require(plural, name, place);
  const conditions = status.conditions as { type: string; message: string }[];
  return conditions.find(({ type }) => type === wanted['type'])?.message ?? '';
}

function print(what: string, { type, reason }: Case['condition'], message: string): void {
  console.log(`${what}\n  ${type}/${reason}: ${message}`);
}

describe.concurrent('in a namespace of its own', () => {
  test.each(cases)('$what is said, and over when it is put right', async (row) => {
    const { namespace, plural, name, condition } = row;
    const kubectl: Kubectl = (args, input) =>
      world.server.kubectl(['-n', namespace, ...args], input);
    if (row.setting !== undefined) await kubectl(['apply', '-f', '-'], row.setting);
    await row.untilEnforced?.(kubectl);
    await world.server.apply(clusterManifest({ ...SOON, ...row.cluster, namespace }));
    const message = await messageOf(plural, name, condition, namespace);
    print(row.what, condition, message);
    expect(message).toContain(row.says);
    const whole = { type: 'Ready', status: 'False' };
    const told = await messageOf('rocketmqclusters', 'it', whole, namespace);
    expect(told, 'the cluster names its component').toContain(name);
    if (row.mending !== undefined) await kubectl(row.mending);
    if (row.isMendable === false) {
      await kubectl(['delete', 'rmq', 'it', '--timeout=60s']);
      // A StatefulSet outlives its cluster for a moment, and would create its claim again.
      await gone({ world, namespace });
      await kubectl(['delete', 'pvc', '--all', '--timeout=60s']);
    }
    await world.server.apply(clusterManifest({ ...SOON, namespace }));
    await converged({ world, namespace });
  });

  test('an operator without a right says which, in the status of what it cannot do', async () => {
    const namespace = LIMITED;
    const kubectl = (...args: string[]): Promise<string> =>
      world.server.kubectl(['-n', namespace, ...args]);
    await kubectl('create', 'serviceaccount', 'operator');
    const all = ['--verb=*', '--resource=*.*'];
    await kubectl('create', 'role', 'most', ...all);
    await kubectl(
      'create',
      'rolebinding',
      'most',
      '--role=most',
      `--serviceaccount=${namespace}:operator`,
    );
    // Permissions only add up. To remove one, list all the others.
    await world.server.kubectl([
      '-n',
      namespace,
      'patch',
      'role',
      'most',
      '--type=merge',
      '-p',
      JSON.stringify({ rules: WITHOUT_BUDGETS }),
    ]);
    const token = (await kubectl('create', 'token', 'operator')).trim();
    await using operator = await OperatorProcess.start(world.proxy.kubeconfig(token), {
      namespaces: namespace,
      leaseNamespace: namespace,
    });
    await world.server.apply(clusterManifest({ namespace }));
    const condition = { type: 'Stalled', reason: 'Forbidden' };
    const message = await messageOf('brokersets', 'it-broker', condition, namespace);
    print('an operator without a right', condition, message);
    expect(message).toContain('poddisruptionbudgets');
    await kubectl(
      'patch',
      'role',
      'most',
      '--type=merge',
      '-p',
      JSON.stringify({ rules: EVERYTHING }),
    );
    await converged({ world, namespace });
    expect(operator.isRunning).toBe(true);
  });
});

const EVERYTHING = [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }];
const WITHOUT_BUDGETS = [
  {
    apiGroups: ['', 'apps', 'gantrymq.io', 'coordination.k8s.io', 'events.k8s.io'],
    resources: ['*'],
    verbs: ['*'],
  },
  { apiGroups: ['policy'], resources: ['*'], verbs: ['get', 'list', 'watch'] },
];
