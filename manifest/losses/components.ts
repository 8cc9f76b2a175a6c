/** The decision of each field of the kinds that run as processes. */
import { type BrokerSetSpec, flushOf } from '../kinds/broker-set.ts';
import { judgeConfig } from './config-keys.ts';
import {
  changed,
  type Decisions,
  fields,
  harmless,
  type Judge,
  lowered,
  ordered,
  told,
  turnedOff,
  turnedOn,
  type Values,
} from './decision.ts';

const OPEN = 'whoever reaches the cluster may send, read and delete';
export const PLAIN = 'connections need no TLS';
const EARLY = 'messages are deleted earlier when a disk fills';
const CLAIMS_GO = ordered(['Delete', 'Retain'], 'volumes are deleted with their data');
const SPREAD = ['Disabled', 'Preferred', 'Required', 'Exclusive'];

export const image = harmless('version', 'image', 'imagePullPolicy', 'imagePullSecrets');
export const service = fields(harmless('type', 'annotations'));
export const gateway = fields(harmless('name', 'namespace', 'sectionName'));
export const allowUnauthenticated = turnedOn('strangers outside of Kubernetes may be served');

const probe = fields(
  harmless('initialDelaySeconds', 'periodSeconds', 'timeoutSeconds', 'failureThreshold'),
);

/** What these fields pass on to Kubernetes is not judged. */
export const pods: Decisions = {
  probes: fields({ startup: probe, readiness: probe, liveness: probe }),
  pod: fields({
    ...harmless('labels', 'annotations', 'resources', 'env', 'serviceAccountName'),
    ...harmless('nodeSelector', 'affinity', 'tolerations', 'topologySpreadConstraints'),
    ...harmless('priorityClassName', 'runtimeClassName', 'schedulerName'),
    ...harmless('terminationGracePeriodSeconds', 'volumes', 'volumeMounts', 'sidecars'),
    ...harmless('securityContext', 'containerSecurityContext'),
  }),
  overrides: fields(harmless('pod')),
};

export const sharedTls: Decisions = {
  mode: ordered(['Disabled', 'Permissive', 'Enforcing'], PLAIN),
  issuer: fields({
    ...harmless('type', 'secretName'),
    issuerRef: fields(harmless('name', 'kind', 'group')),
  }),
  clientAuth: ordered([undefined, 'None', 'Optional', 'Required'], 'clients need no certificate'),
  clientCaSecretName: 'harmless',
};

export const sharedAuth: Decisions = {
  enabled: turnedOff(OPEN),
  // It is the first step from an open cluster to a closed one.
  logOnly: (change) =>
    (change.specs.before['auth'] as Values | undefined)?.['enabled'] === true
      ? turnedOn(OPEN)(change)
      : undefined,
  adminSecretName: 'harmless',
};

const auth = fields({
  ...sharedAuth,
  serversSignIn: ({ before, now, specs }) =>
    before === true && !(specs.now as BrokerSetSpec).auth.enabled
      ? told(before, now, 'strangers may copy the log, vote or register')
      : undefined,
  ...harmless('issuersSecretName', 'serverSecretName'),
});

const storage: Decisions = {
  ...harmless('size', 'storageClassName', 'migrate', 'volumeAttributesClassName', 'accessModes'),
  retention: fields({ whenDeleted: CLAIMS_GO, whenScaled: CLAIMS_GO }),
  ephemeral: fields(harmless('sizeLimit')),
};

const server: Decisions = {
  ...image,
  ...pods,
  config: judgeConfig,
  tls: fields({ ...sharedTls, serverName: 'harmless' }),
  auth,
  storage: fields(storage),
  spread: fields({
    zone: ordered(SPREAD, 'copies may share a zone'),
    host: ordered(SPREAD, 'copies may share a node'),
  }),
  recovery: fields({
    replaceLostVolumes: turnedOn('the claims of lost nodes are deleted'),
    ...harmless('after', 'forceDeletePodsOfDeletedNodes'),
  }),
};

const telemetry = harmless('endpoint', 'headersSecretName', 'caSecretName', 'metrics');
const reference = fields({ ref: fields(harmless('name')), addresses: 'harmless' });

export const nameServerDecisions: Decisions = {
  ...server,
  // Brokers register again, so name servers are no copies of anything.
  replicas: 'harmless',
  service,
  allowUnauthenticated,
  external: fields(harmless('brokers')),
};

export const controllerDecisions: Decisions = {
  ...server,
  replicas: lowered('fewer controllers know who may be elected'),
  ...harmless('electionTimeout', 'heartbeatTimeout', 'profile'),
  telemetry: fields(telemetry),
};

const s3 = (place: Judge | 'harmless') =>
  fields({
    // The same bucket may have a new address. A wrong one is an outage.
    endpoint: 'harmless',
    bucket: place,
    prefix: place,
    ...harmless('region', 'addressing', 'secretName', 'caSecretName'),
    webIdentity: fields(harmless('roleArn', 'endpoint', 'audience')),
    podIdentity: fields(harmless('endpoint', 'audience')),
  });

export const restore: Decisions = { s3: s3('harmless'), ...harmless('cluster', 'id', 'until') };

export const site: Decisions = {
  ...harmless('name', 'bytesPerSecond'),
  other: fields(harmless('name', 'namespace', 'host', 'ports')),
};
export const NO_SITE = 'the other site no longer gets a copy';

export const policyEnabled = ordered([false, undefined, true], 'more pods reach the cluster');

/** The blocks that a RocketMQCluster passes on to its broker sets. */
export const buckets: Decisions = {
  tiering: fields(
    {
      s3: s3(changed('tiered messages are no longer found, unless you have moved them')),
      discard: turnedOn('the messages that only the bucket has are deleted'),
      historyReplicas: lowered('a removed group keeps fewer copies of its messages', 2),
      ...harmless('diskHours', 'cacheSize'),
    },
    'tiered messages are no longer found, unless `discard` has deleted them',
  ),
  backup: fields(
    {
      s3: s3(changed('earlier backups are no longer found')),
      retentionDays: lowered('older backups are deleted', 30),
      prune: ({ before, now }) =>
        before === false ? told(before, now, 'expired backups are deleted') : undefined,
      suspend: turnedOn('no more backups are taken'),
      ...harmless('schedule', 'requestedAt'),
      check: fields(harmless('every', 'storageClassName'), 'damaged backups are no longer noticed'),
    },
    'no more backups are taken',
  ),
  encryption: fields(
    { secretName: changed('what the former keys have encrypted may be unreadable') },
    'backups and tiered messages are no longer encrypted',
  ),
};

const judgeFlush: Judge = ({ before, now, specs }) => {
  const [was, is] = [specs.before, specs.now].map((spec) => flushOf(spec as BrokerSetSpec));
  // More replicas turn the default from Sync to Async, and so would the same value if it were written.
  const isLost =
    was === 'Sync' && is === 'Async' && (before === 'Sync' || specs.now['replicas'] === 1);
  return isLost ? told(before, now, 'a power cut may lose acknowledged messages') : undefined;
};

const judgeSuspend: Judge = ({ before, now, specs }) =>
  now === true && (specs.now as BrokerSetSpec).storage.ephemeral !== undefined
    ? told(before, now, 'the messages on ephemeral volumes are deleted')
    : undefined;

export const brokerSetDecisions: Decisions = {
  ...server,
  ...buckets,
  nameServers: reference,
  controllers: reference,
  // Groups leave only after a drain. The names and `election` cannot change.
  ...harmless('groups', 'retire', 'clusterName', 'groupPrefix', 'election'),
  replicas: lowered('each message has fewer copies'),
  durability: ordered(['Async', 'Quorum', 'All'], 'fewer copies hold an acknowledged message'),
  flush: judgeFlush,
  // Each such election needs an approval of its own.
  uncleanElection: 'harmless',
  // Volumes keep the size that they have grown to.
  storage: fields({ ...storage, autoGrow: fields(harmless('maxSize')) }),
  retentionHours: lowered('older messages are deleted'),
  diskWatermarks: fields({
    cleanAt: lowered(EARLY),
    forceCleanAt: lowered(EARLY),
    rejectAt: 'harmless',
  }),
  restore: fields({ ...restore, groupPrefix: 'harmless' }),
  telemetry: fields({ ...telemetry, tracePercent: 'harmless' }),
  site: fields({ ...site, startAsStandby: 'harmless' }, NO_SITE),
  memory: fields(harmless('heapPercent')),
  advertise: fields(harmless('mode', 'target')),
  readFrom: 'harmless',
  external: fields(harmless('type', 'hostTemplate', 'annotations')),
  masters: fields(harmless('balance', 'preferredZone')),
  update: fields({
    ...harmless('maxUnavailableGroups', 'supervised', 'settle', 'progressDeadline', 'onFailure'),
    handover: fields({
      enabled: turnedOff('a master stops without waiting for its replicas'),
      ...harmless('timeout', 'maxLagBytes'),
    }),
  }),
  drain: fields({
    policy: ordered(['Automatic', 'Manual', 'Forbid'], 'groups are removed more easily'),
    orderedTopics: ordered(['Allow', 'Block'], 'removing a group breaks the order of messages'),
    compactedTopics: ordered(['Discard', 'Block'], 'a removed group takes compacted keys with it'),
    noSubscriberTopics: ordered(
      ['Ignore', 'Wait'],
      'a removed group takes unread messages with it',
    ),
    ...harmless('timeout', 'settle'),
  }),
  suspend: judgeSuspend,
  networkPolicy: fields({ enabled: policyEnabled }),
};

const route = { gateway, annotations: 'harmless' } as const;
const listener: Decisions = {
  ...harmless('port', 'nodePort', 'advertised'),
  service,
  allowUnauthenticated,
};

export const proxyTelemetry = fields({
  ...telemetry,
  ...harmless('tracePercent', 'clientMetrics'),
});

export const proxyDecisions: Decisions = {
  ...image,
  ...pods,
  config: judgeConfig,
  replicas: 'harmless',
  clusterRef: fields(harmless('name', 'namespace')),
  nameServers: reference,
  controllers: reference,
  listeners: fields({
    grpc: fields({ ...listener, route: fields({ ...route, ...harmless('kind', 'host') }) }),
    remoting: fields({ ...listener, enabled: 'harmless', route: fields(route) }),
  }),
  tls: fields(sharedTls),
  brokerTls: fields(
    { mode: ordered(['Permissive', 'Enforcing'], PLAIN), ...harmless('secretName', 'serverName') },
    PLAIN,
  ),
  auth,
  telemetry: proxyTelemetry,
};
