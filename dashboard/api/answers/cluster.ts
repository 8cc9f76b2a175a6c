/** The answers about a cluster as a whole. Times are milliseconds since 1970. Null means unknown. */

import Type, { type TSchema } from 'typebox';
import {
  dictionary,
  flag,
  list,
  number,
  object,
  oneOf,
  optional,
  orNull,
  text,
} from '../../../admin/shapes/mod.ts';
import { ROLES } from '../roles.ts';

export const figure = orNull(number);
export const queue = { topic: text, brokerName: text, queueId: number };
/** The broker groups that have not answered. */
export const gaps = list(object({ brokerName: text, error: text }));

export const findingFields = {
  kind: text,
  severity: oneOf('critical', 'warning', 'info'),
  subject: object({ type: oneOf('cluster', 'brokerGroup', 'topic', 'group'), name: text }),
  facts: dictionary(Type.Union([text, number])),
  summary: text,
  advice: text,
};
export const finding = object(findingFields);

export function pageOf<T extends TSchema>(row: T) {
  return object({ timestamp: number, rows: list(row), total: number, gaps });
}

/** A person's roles. A tenant's `names` and `received` are filled in `overview`, not in `session`. */
const grants = list(
  object({
    role: oneOf(...ROLES),
    names: orNull(list(text)),
    tenant: optional(text),
    received: optional(list(object({ topic: text, actions: list(text) }))),
  }),
);

export const session = object({
  version: text,
  login: object({ isNeeded: flag, hasPasswords: flag, hasOidc: flag, failure: orNull(text) }),
  person: orNull(
    object({
      name: text,
      grants,
    }),
  ),
  isReadOnly: flag,
  isManaged: flag,
  otherDashboards: list(object({ name: text, url: text })),
});

const server = { address: text, error: orNull(text) };

export const replica = object({
  ...server,
  id: number,
  isMaster: flag,
  state: oneOf('ready', 'read only', 'replica', 'standby', 'no answer'),
  isInSync: orNull(flag),
  behindBytes: figure,
  version: orNull(text),
  startTimestamp: figure,
  inPerSecond: figure,
  outPerSecond: figure,
  inToday: figure,
  outToday: figure,
  diskUsedRatio: figure,
  oldestTimestamp: figure,
  retentionMs: figure,
  timersWaiting: figure,
  tier: optional(
    object({
      storedBytes: number,
      waitingBytes: number,
      oldestWaitingTimestamp: figure,
      requests: number,
      cacheHits: number,
      cacheMisses: number,
    }),
  ),
});

export const brokerGroup = object({
  cluster: text,
  brokerName: text,
  mode: oneOf('single', 'configured', 'controller', 'dledger'),
  implementation: orNull(oneOf('gantry', 'java')),
  epoch: figure,
  lossesTolerated: figure,
  replicas: list(replica),
  site: optional(
    object({
      name: text,
      state: oneOf('primary', 'standby', 'waiting', 'conflict'),
      completeTimestamp: figure,
      lagMs: figure,
    }),
  ),
});

export const replicaEvent = object({
  timestamp: number,
  brokerName: text,
  kind: oneOf(
    'elected',
    'handedOver',
    'forcedElection',
    'masterLost',
    'joinedSync',
    'leftSync',
    'restarted',
  ),
  id: figure,
  formerMasterId: figure,
  epoch: figure,
  reason: orNull(text),
  isRecorded: flag,
});

export const topicRow = object({
  topic: text,
  kind: oneOf('normal', 'retry', 'dead letter', 'system'),
  messageType: orNull(text),
  isCompacted: optional(flag),
  retentionHours: optional(number),
  brokerNames: list(text),
  queues: number,
  unreadQueues: number,
  messages: figure,
  inPerSecond: figure,
  outPerSecond: figure,
  groups: list(text),
});

export const groupRow = object({
  group: text,
  topics: list(text),
  members: figure,
  isEnabled: flag,
  lag: figure,
  lagMs: figure,
  /** How fast the lag has grown in the last minute. Negative if the group is catching up. */
  lagPerSecond: figure,
  inPerSecond: figure,
  outPerSecond: figure,
  deadLetters: figure,
  /** Only if messages were removed while the group waited for them. */
  removedUnread: optional(object({ count: number, lastMs: number })),
});

export const overview = object({
  timestamp: number,
  /** When the rows of topics and groups were read. */
  tablesTimestamp: number,
  findings: list(finding),
  nameServers: list(object(server)),
  controllers: list(object({ ...server, id: text, isLeader: flag, term: figure })),
  brokerGroups: list(brokerGroup),
  events: list(replicaEvent),
  gaps,
  /** The rate of users' topics. If brokers do not report that rate, internal topics are included. */
  inPerSecond: figure,
  outPerSecond: figure,
  topicCount: number,
  groupCount: number,
  groupsBehind: list(groupRow),
  busiestTopics: list(topicRow),
  grants,
});

/** Value `i` of a series is for the time `startTimestamp + i * stepMs`. Null means no data. */
export const history = object({
  startTimestamp: number,
  stepMs: number,
  series: dictionary(list(figure)),
});

export const searchHits = object({
  hits: list(
    object({
      type: oneOf('topic', 'group', 'brokerGroup', 'member'),
      name: text,
      /** The client id of a member, or the address of a broker. */
      detail: orNull(text),
    }),
  ),
});

export const settings = object({ settings: list(object({ key: text, value: text })) });

export const users = object({
  gaps,
  users: list(
    object({
      user: text,
      type: text,
      status: text,
      brokers: list(text),
      isManaged: flag,
      isTenantAdmin: flag,
      hasPassword: flag,
      /** This field and the next two are empty if they are not set for the user. */
      tenant: text,
      tokenSubject: text,
      certificateSubject: text,
    }),
  ),
  rules: list(
    object({
      user: text,
      policyType: text,
      decision: text,
      resource: text,
      actions: list(text),
      sourceIps: list(text),
      brokers: list(text),
    }),
  ),
});

const topicGrants = list(object({ topic: text, tenant: text, actions: list(text) }));

export const tenants = object({
  gaps,
  tenants: list(
    object({
      name: text,
      prefixes: list(text),
      weight: number,
      /** `limit` is null if the tenant has no such limit. */
      limits: list(object({ name: text, limit: figure, use: figure })),
      given: topicGrants,
      received: topicGrants,
    }),
  ),
});

export const auditRecords = object({
  records: list(
    object({
      timestamp: number,
      person: orNull(text),
      client: text,
      action: text,
      result: oneOf('started', 'done', 'failed', 'stopped', 'refused'),
      details: text,
    }),
  ),
});
