/** The status of a `BrokerSet`: its groups, their members, and work under way. */

import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import { integer, listMap, oneOf, time } from '../schema/scalars.ts';
import { backupSummary, groupBackupFields, restoreStatus } from './backup.ts';
import {
  conditionList,
  count,
  heldGates,
  observedGeneration,
  phase,
  renderedBy,
  replicaFields,
  text,
  versionFields,
  volumeFloor,
} from './shared.ts';
import { followedGroups, groupSiteRole } from './site.ts';
import { groupTiering, setTiering } from './tiering.ts';

/** Maximum number of groups in a set, including retired groups. */
const GROUPS_MAX = 128;
const MEMBERS_MAX = 9;
/** If a pod is evicted this many times within an hour, a person has to act. */
export const EVICTIONS_MAX = 5;

const diskFullIn = (whose: string) =>
  text(
    `About how long until ${whose} refuses sends for lack of room, such as \`7h\`; or \`Never\`, or \`Unknown\`.`,
    16,
  );

const member = block({
  pod: Type.String({ maxLength: 253, description: 'Name of the pod.' }),
  uid: text('Identity of the pod.', 64),
  brokerId: Type.Optional(integer(-1, Number.MAX_SAFE_INTEGER, { description: 'Its broker id.' })),
  role: Type.Optional(
    oneOf(['Master', 'Slave', 'Fenced', 'Unknown'], { description: 'What it is in the group.' }),
  ),
  inSync: Type.Optional(Type.Boolean({ description: 'Whether it has all confirmed messages.' })),
  ready: Type.Boolean({ description: 'Whether the pod is ready.' }),
  revision: text('Revision of the pod.'),
  volume: text('Claim that holds its data.'),
  node: text('Node that it runs on.'),
  zone: text('Zone of that node.'),
});

/** A step that takes several reconciles. The status records it so that any operator can continue. */
const operation = block(
  {
    kind: oneOf(['Roll', 'Repair', 'ScaleOut', 'ScaleIn', 'ExpandVolumes', 'Suspend'], {
      description: 'What is being done.',
    }),
    step: Type.String({ maxLength: 64, description: 'Which step of it.' }),
    pod: text('Pod that it is about.'),
    podUid: text('Identity of that pod when the step began.', 64),
    startedAt: time({ description: 'When the step began.' }),
    attempt: Type.Optional(integer(1, 1_000_000, { description: 'How often it was tried.' })),
  },
  { description: 'Work under way in the group.' },
);

const losses = block(
  {
    podUid: Type.String({ maxLength: 64, description: 'UID of the pod that disappeared last.' }),
    attempts: integer(0, 1_000_000, {
      description: 'Pods in a row that disappeared before they settled.',
    }),
    since: time({ description: 'When the first of them went.' }),
    evictions: Type.Optional(
      Type.Array(time({}), {
        maxItems: EVICTIONS_MAX,
        description: 'When nodes evicted the newest of them, within an hour.',
      }),
    ),
    message: text('What the node said.', 1024),
  },
  { description: 'Pods of the group that disappeared without being deleted by the operator.' },
);

const drain = block(
  {
    step: Type.String({ maxLength: 64, description: 'How far it is.' }),
    since: time({ description: 'Since when.' }),
    startedAt: Type.Optional(time({ description: 'When the removal began.' })),
    checkedAt: Type.Optional(
      time({ description: 'In the step `History`: when its messages were last checked.' }),
    ),
    expiresAt: Type.Optional(
      time({ description: 'In the step `History`: when its last message expires, if known.' }),
    ),
    blockers: Type.Array(Type.String({ maxLength: 512 }), {
      default: [],
      maxItems: 5,
      description: 'What keeps the group from being removed, the largest first.',
    }),
    unchangedSince: Type.Optional(time({ description: 'Since when the blockers are the same.' })),
  },
  { description: 'The group is being removed.' },
);

const group = block({
  index: integer(0, 1024, { description: 'Index of the group in the set.' }),
  name: Type.String({ maxLength: 63, description: 'Name of the group among brokers.' }),
  phase: phase(),
  master: Type.Optional(
    block(
      {
        pod: Type.String({ maxLength: 253, description: 'Its pod.' }),
        brokerId: Type.Optional(
          integer(0, Number.MAX_SAFE_INTEGER, { description: 'Its broker id.' }),
        ),
      },
      { description: 'Who takes messages.' },
    ),
  ),
  noMasterSince: Type.Optional(
    time({ description: 'Since when the controllers allow no master to serve.' }),
  ),
  handOverSince: Type.Optional(
    time({
      description: 'Since when its master is to hand over, so that its pod can be replaced.',
    }),
  ),
  balancedAt: Type.Optional(
    time({ description: 'When the operator last moved its master to a better node.' }),
  ),
  brokers: count('Brokers that it has, also while they are suspended.'),
  masterEpoch: count('How often the group has changed its master.'),
  syncStateSetEpoch: count('How often the set of members in sync has changed.'),
  inSync: count('Members that have all confirmed messages; absent while that is unknown.'),
  revision: text('Revision of the pods, when all have the same.'),
  volumes: Type.Optional(
    Type.Array(Type.String({ maxLength: 64 }), {
      maxItems: MEMBERS_MAX,
      description: 'UIDs of the claims that the group had when it was last seen with its messages.',
    }),
  ),
  volumeSize: text('Size of its smallest volume.', 32),
  diskFullIn: diskFullIn('it'),
  pendingRecreate: Type.Optional(
    block(
      {
        uid: Type.String({ maxLength: 64, description: 'Identity of the one that goes.' }),
      },
      { description: 'A StatefulSet that is to be recreated without touching its pods.' },
    ),
  ),
  operation: Type.Optional(operation),
  losses: Type.Optional(losses),
  drain: Type.Optional(drain),
  ...groupBackupFields,
  tiering: groupTiering(),
  siteRole: groupSiteRole(),
  mayKeepLostMessages: Type.Optional(
    Type.Array(Type.String({ maxLength: 63 }), {
      maxItems: MEMBERS_MAX,
      description:
        'Brokers that keep messages that a promotion has lost, or may and do not answer.',
    }),
  ),
  members: listMap(member, ['pod'], {
    default: [],
    maxItems: MEMBERS_MAX,
    description: 'Brokers of the group.',
  }),
});

export const brokerSetStatus = block({
  observedGeneration: observedGeneration(),
  phase: phase(),
  conditions: conditionList(),
  gates: heldGates(),
  ...replicaFields,
  selector: text('Labels of the masters, for autoscalers: one pod of each group.', 1024),
  groups: count('Groups that there are, except those that only serve their history.'),
  readyGroups: count('Groups that take messages.'),
  masters: text(
    'Pods of the masters, for people: `kubectl` shows no more than one of a list.',
    8192,
  ),
  ...versionFields,
  updateRevision: text('Revision that all pods are to have.'),
  renderedBy: renderedBy(),
  volumeFloor: volumeFloor(),
  diskFullIn: diskFullIn('the first group'),
  backup: backupSummary(),
  restore: restoreStatus(),
  tiering: setTiering(),
  followed: followedGroups(),
  groupStatus: Type.Optional(
    listMap(group, ['index'], { maxItems: GROUPS_MAX, description: 'Each group, by its index.' }),
  ),
});

export type BrokerSetStatus = Static<typeof brokerSetStatus>;
export type GroupStatus = Static<typeof group>;
export type MemberStatus = Static<typeof member>;
