/**
 * Every condition that the operator writes into a status, with all of its reasons. Using any other type
 * or reason is a compile error. `Reconciling`, `Stalled`, `ChangeHeld`, `UpgradePending`, `DiskFilling` and
 * `MessagesRemoved` exist only while they are true, as in kstatus. `BackedUp`, `BackupChecked`, `Restored`, `Tiered`,
 * `StandbyReady` and `VolumesCanGrow` exist only if the spec uses their feature. All others always exist, with status Unknown
 * if necessary.
 */

interface ConditionRow {
  readonly doc: string;
  /** Whether the condition comes from polling servers, not from a Kubernetes watch, and so may lag. */
  readonly isAsked: boolean;
  readonly reasons: Readonly<Record<string, string>>;
  /**
   * The reasons with which only a person can help: at once, or when the problem has not passed for
   * `PASSING_MS`. The condition `NeedsAction` of a cluster follows from this column.
   */
  readonly needsPerson: 'always' | Readonly<Record<string, 'atOnce' | 'ifLasting'>>;
}

/** How long a problem that may pass by itself, such as an error of a bucket, needs no person. */
export const PASSING_MS = 30 * 60_000;

export const conditionTypes = {
  Ready: {
    doc: 'Whether everything that the spec asks for is there and serves.',
    isAsked: true,
    needsPerson: {},
    reasons: {
      AllReady: 'Everything is there and answers.',
      Degraded: 'Everything serves, but a broker group has too few copies; the message names it.',
      Creating: 'It is being made for the first time.',
      NotReady: 'A pod is not there or does not serve; the message names it.',
      NoAnswer:
        'Unknown: a pod is ready, but does not answer the operator. Clients may still be served.',
      NotRouted: 'A broker group serves, but a name server does not know it yet.',
      ComponentsNotReady: 'A component of the cluster is not ready; the message names it.',
      Suspended: 'It is stopped because the spec says so.',
      Stalled: 'Nothing more happens until somebody acts: see the condition `Stalled`.',
      Deleting: 'It is being deleted.',
      Synced: 'All brokers have the topic or group as the spec says.',
      ClusterNotFound: 'The cluster that `clusterRef` names does not exist.',
      ClusterNotReady: 'The cluster that `clusterRef` names does not serve yet.',
      TenantNotReady: 'The brokers do not have its tenant yet, or its Tenant is invalid.',
      BrokersUnreachable: 'Not every broker answered; the message names those that did not.',
      Standby:
        'Its cluster is a standby, and gets topics, groups, users and tenants from the primary.',
      Unmanaged: 'An annotation keeps the operator from changing it.',
    },
  },
  Reconciling: {
    doc: 'There is work under way; the message says which step, and which gate holds it.',
    isAsked: true,
    needsPerson: {},
    reasons: {
      Creating: 'Objects are being made.',
      Applying: 'Objects were just changed; the effect is not known yet.',
      ApplyingConfig: 'Running processes are getting their new configuration.',
      RollingUpdate: 'Pods are being replaced, one after another.',
      WaitingForPods: 'Pods that have served before are missing or do not answer.',
      Repairing: 'A pod that is broken is being replaced.',
      ScaleOut: 'Groups or pods are being added.',
      Draining: 'A group is being removed, once all of its messages are read.',
      ScaleIn: 'Groups or pods are being removed.',
      ExpandingVolumes: 'Claims are growing.',
      ReplacingVolumes: 'Pods get new volumes, one after another.',
      Suspending: 'Pods are being stopped, keeping their data.',
      Upgrading: 'Components get a new version, in their order.',
      Securing: 'The components go through the steps to another mode of `tls` or `auth`.',
      Exposing:
        'The Services or routes for outside clients are not complete, or not gone; the message says why.',
      GateHeld: 'The next step waits for a gate; the message names it.',
      Syncing: 'The topic or group is being written to brokers.',
      QueueShrink: 'Queues are being removed, once all of their messages are read.',
      LeavingSets: 'The topic leaves broker sets after its messages there are read.',
      Deleting: 'What belongs to it is being removed.',
    },
  },
  Stalled: {
    doc: 'Nothing more happens until the spec, the cluster or the operator is changed.',
    isAsked: true,
    needsPerson: 'always',
    reasons: {
      InvalidSpec: 'The spec contradicts itself; the message names the field.',
      InvalidConfig:
        'A broker refused the object, for example because of a limit. If it refused a key of `config`, the other keys were applied.',
      InvalidPodOptions: 'The API server refuses the pods that `pod` and `overrides` make.',
      InvalidSecret: 'A Secret that the spec names is missing or unusable; the message says why.',
      AuthDisabled: 'A user or tenant needs a cluster with `auth.enabled`.',
      NotImplemented: 'The spec asks for what this version does not have; the message names it.',
      PodRefused:
        'The cluster admits no such pod: a limit range, a policy, a missing service account; the message says which.',
      ImagePull: 'The image cannot be pulled.',
      CrashLoop: 'A pod ends again and again.',
      ProgressDeadline: 'A roll has not moved for `update.progressDeadline`.',
      QuotaExceeded: 'A quota of the namespace forbids an object.',
      Forbidden: 'The operator lacks a right; the message names it.',
      IdentityMismatch: 'A volume holds the data of another group or cluster.',
      UnusedClaims:
        'Claims may hold unread messages, and no broker can use them; the message has both ways out.',
      ForeignObject: 'An object of the wanted name belongs to somebody else.',
      Evicted: 'A pod is evicted again and again.',
      VolumeLost: 'No node can reach the volume of a pod; the message says what to do.',
      NodeUnreachable: 'The node of a pod has been silent for `recovery.after`.',
      UncleanElectionNeeded:
        'A group has no master that may serve, and no running broker surely has every acknowledged message.',
      HandOverFailed: 'A master has not handed over within `update.handover.timeout`.',
      Conflict: 'The topic or group exists with other settings and may not be adopted.',
      Duplicate: 'An older object names the same topic or group.',
      NamespaceNotAllowed: 'The cluster does not allow objects of this namespace to point at it.',
      SignInDisabled: 'The cluster does not accept the tokens or certificates that a User names.',
      NamespaceConflict: 'Two Tenants list one namespace, or one lists that of its cluster.',
      OutsideTenant: 'A name or rule leads out of its tenant, or into another one.',
      InvalidGrant: 'Only the owner of a topic grants it, and only to a tenant that exists.',
      LastBrokerSet:
        'The last broker set of a cluster is deleted only with `deletionPolicy: Delete`.',
    },
  },
  StandbyReady: {
    doc: 'Of a RocketMQCluster with `site`, at both sites: the result of `gantry admin site drill`.',
    isAsked: true,
    needsPerson: {},
    reasons: {
      CanTakeOver: 'The standby could take over now, without loss.',
      CannotTakeOver: 'It could not, or its settings differ; the message says why.',
    },
  },
  NeedsAction: {
    doc: 'Of a RocketMQCluster: whether it has a problem that only a person can solve. The cluster may be serving meanwhile.',
    isAsked: true,
    needsPerson: {},
    reasons: {
      ComponentProblem: 'The cluster or a component has such a problem; the message names each.',
      ChangeHeld: 'An edit or the deletion of the cluster waits; the message says why.',
      Unprotected: 'A listener is published without users or without TLS; the message names each.',
      None: 'There is none.',
    },
  },
  ServerPortsClosed: {
    doc: 'Of a RocketMQCluster: whether only its servers can copy the log, vote or register a broker.',
    isAsked: true,
    needsPerson: {},
    reasons: {
      Closed: 'Servers refuse such calls unless another server has signed them.',
      Closing: 'The operator closes the ports by itself; the message says what it waits for.',
      OlderVersion: 'A component runs a version before 0.4.0; the message names it.',
      OtherBrokers:
        'Brokers that the cluster does not own use its servers, and would be locked out; the message names them.',
      ByChoice: 'The spec opens the ports, for example by `auth.logOnly`.',
      OwnUsers: 'A component has users of its own, so the operator gives no server an identity.',
      Unknown: 'The cluster is paused or invalid, and has not been checked before.',
    },
  },
  ChangeHeld: {
    doc: 'An edit or a deletion waits for a person, and all runs on as before. The other conditions describe the spec that was last accepted.',
    isAsked: false,
    needsPerson: 'always',
    reasons: {
      WouldLose:
        'The edit lowers protection, copies or retention, or drops data; the message says what, and has the command that approves it.',
      Protected: 'A cluster with `deletionProtection` was deleted; the message has both ways out.',
    },
  },
  UpgradePending: {
    doc: 'Of a RocketMQCluster: it keeps its pods for now, although a new operator has another version or other pod templates for them.',
    isAsked: false,
    needsPerson: { Supervised: 'atOnce' },
    reasons: {
      WaitsForTurn: 'Another cluster gets the version first; the message names it.',
      WaitsForWindow:
        'Upgrades begin only at the times that the operator option `upgradeWindow` names.',
      WaitsForPause:
        'Another cluster has just been upgraded; see the operator option `upgradePause`.',
      Supervised: 'A person has to start it; the message says how.',
    },
  },
  ReplicationHealthy: {
    doc: 'Whether every group has a master and as many copies as the spec asks for.',
    isAsked: true,
    needsPerson: {},
    reasons: {
      AllInSync: 'Every group has its master and all its copies.',
      UnderReplicated: 'A group has fewer copies than the spec asks for; the message names it.',
      NoMaster: 'A group has no master; the message names it.',
      Unknown: 'A group could not be asked.',
    },
  },
  Spread: {
    doc: 'Whether its pods are placed so that it survives the loss of any one node or zone.',
    isAsked: false,
    needsPerson: {},
    reasons: {
      Apart: 'They are.',
      SharedNode: 'Too many pods run on one node; the message says what its loss would cost.',
      SharedZone: 'Too many pods run in one zone; the message says what its loss would cost.',
      NoSpare: 'It needs every pod that is ready.',
    },
  },
  Redundant: {
    doc: 'Of a RocketMQCluster: whether it would survive the loss of any one node or zone now.',
    isAsked: true,
    needsPerson: {},
    reasons: {
      Survives: 'No component reports a risk.',
      Unknown: 'A component has no status yet, or a broker group could not be asked.',
      AtRisk:
        'A component lacks copies, does not wait for them, or has them in one place; the message names each.',
    },
  },
  EvictionBlocked: {
    doc: 'Whether a disruption budget keeps pods from being evicted, so that the drain of their node waits.',
    isAsked: true,
    needsPerson: {},
    reasons: {
      TooFewLeft: 'Too few other pods are ready or in sync; the message names them.',
      Busy: 'Pods are being created or replaced.',
      Paused: 'Changes are paused, so the budgets do not follow who is in sync.',
      NotBlocked: 'One pod of each group may be evicted.',
    },
  },
  ConfigApplied: {
    doc: 'Whether every running process has the configuration of the spec.',
    isAsked: true,
    needsPerson: { Refused: 'atOnce' },
    reasons: {
      Applied: 'Every process says so.',
      Applying: 'Not every process has it yet.',
      WaitingForRestart: 'A key takes effect with the next start of a pod.',
      Refused: 'A process refused a value; the message names key and reason.',
      Unknown: 'A process could not be asked.',
    },
  },
  VolumesReady: {
    doc: 'Whether every claim is bound and as large as the spec says.',
    isAsked: false,
    needsPerson: {
      BeingDeleted: 'atOnce',
      Emptied: 'atOnce',
      ExpansionFailed: 'atOnce',
      ForeignClaim: 'atOnce',
      Lost: 'atOnce',
      LostMessages: 'atOnce',
      NoCopy: 'atOnce',
      NoStorageClass: 'atOnce',
      NotExpandable: 'atOnce',
      QuotaExceeded: 'atOnce',
    },
    reasons: {
      Bound: 'All claims are bound and large enough.',
      NoVolumes: 'The data is ephemeral: there are no claims.',
      Pending: 'A claim is not bound yet; the message says what its events say.',
      NoStorageClass: 'There is no storage class of that name, or no default one.',
      Expanding: 'A claim is growing.',
      FileSystemResizePending: 'A volume has grown; its file system follows when its pod restarts.',
      NotExpandable: 'The storage class does not allow volumes to grow.',
      ExpansionFailed: 'A claim cannot grow that far; a smaller size may be set.',
      QuotaExceeded: 'A quota forbids claims that large.',
      ForeignClaim: 'A claim of the wanted name belongs to another cluster.',
      Emptied: 'A group began again with an empty volume; the message says how to confirm it.',
      Lost: 'The volume of a claim is gone.',
      Replacing: 'A claim is lost or has another storage class, and is going to be replaced.',
      NoCopy: 'A claim cannot move to another storage class: no other pod has its data.',
      LostMessages: 'A claim cannot move: its broker keeps messages that a promotion has lost.',
      BeingDeleted: 'A claim is being deleted; the message says whether its data would be lost.',
    },
  },
  VolumesCanGrow: {
    doc: 'Whether volumes can still grow by themselves. It exists only with `storage.autoGrow`.',
    isAsked: true,
    needsPerson: { NotExpandable: 'atOnce' },
    reasons: {
      BelowMaximum: 'The volumes of every group are smaller than `maxSize`.',
      MaximumReached: 'The volumes of a group have reached `maxSize`; the message names it.',
      NotExpandable: 'The storage class does not let volumes grow, or does not limit their size.',
      Unknown: 'No volume has grown yet, and the operator cannot read their storage class.',
    },
  },
  MonitoringApplied: {
    doc: 'Whether the objects that `spec.monitoring` asks for are there.',
    isAsked: true,
    needsPerson: { KindMissing: 'atOnce', Refused: 'atOnce', InvalidAlert: 'atOnce' },
    reasons: {
      Applied: 'They are; the message names them.',
      NothingWanted:
        'None is asked for, or the setting is `Auto` and their CRDs are not installed.',
      KindMissing: 'An object is `Enabled`, but its CRD is not installed; the message names it.',
      Refused: 'The API server refuses one; the message says why.',
      InvalidAlert: 'A setting in `alerts` cannot be used; the message names it. All others apply.',
      Unknown: 'Nobody has looked yet, or the API server did not answer.',
    },
  },
  AvailabilityRisk: {
    doc: 'Whether the next planned step makes clients wait.',
    isAsked: false,
    needsPerson: {},
    reasons: {
      SingleReplica: 'Groups of one broker do not take messages while their pod is replaced.',
      None: 'Nothing that is planned interrupts clients.',
    },
  },
  DataDurable: {
    doc: 'Whether the data outlives a pod.',
    isAsked: false,
    needsPerson: {},
    reasons: {
      OnVolumes: 'The data is on volumes.',
      Ephemeral: 'The data is deleted with its pod: `storage.ephemeral`.',
    },
  },
  DiskFilling: {
    doc: 'The disk of a master is nearly full, so that it will soon refuse sends.',
    isAsked: true,
    needsPerson: 'always',
    reasons: { Blocked: 'Somebody still needs its oldest messages; the message says who.' },
  },
  MessagesRemoved: {
    doc: 'Messages that a group waited for were removed in the last 24 hours.',
    isAsked: true,
    needsPerson: 'always',
    reasons: { Unread: 'The message names the groups, topics, counts and causes.' },
  },
  DrainBlocked: {
    doc: 'Whether a group or a broker that should be removed cannot be.',
    isAsked: true,
    needsPerson: {
      Immovable: 'atOnce',
      NotRead: 'atOnce',
      LastGroup: 'atOnce',
      LostMessages: 'atOnce',
      ObjectsLeft: 'atOnce',
      Forbidden: 'atOnce',
      AwaitsApproval: 'atOnce',
      TimedOut: 'atOnce',
    },
    reasons: {
      NotEmpty: 'It has messages that consumers may still need.',
      NotRead: 'Its messages wait for clients that have done nothing for half an hour.',
      Immovable: 'It has what no consumer can take away; the message names the field that decides.',
      LostMessages:
        'A broker that would go, at either site, keeps messages that a promotion has lost.',
      ObjectsLeft: 'Its tiered messages cannot be deleted from the bucket; the message says why.',
      LastGroup: 'It is the last group of the cluster; the message has the ways out.',
      OthersNotReady: 'The cluster has other groups, but none of them takes messages now.',
      Forbidden: '`drain.policy` forbids it.',
      AwaitsApproval: 'It is empty, and `drain.policy` is Manual; the message has the command.',
      TimedOut: 'It was not empty after `drain.timeout`, and takes messages again.',
      Unknown: 'Its messages could not be checked.',
      NotBlocked: 'Nothing is in the way.',
    },
  },
  BackedUp: {
    doc: 'With `backup`: whether every group has a good backup that is as new as the schedule says.',
    isAsked: true,
    needsPerson: { Failed: 'ifLasting', Overdue: 'atOnce' },
    reasons: {
      Current: 'Every group has one.',
      Gap: 'Every group has one, but some earlier times cannot be restored; the message names them.',
      NoBackupYet: 'The first backup of a group is not complete yet.',
      Failed: 'The last attempt failed; the message says why. Brokers try again by themselves.',
      Overdue: 'A backup has been due for more than half an hour.',
      Unknown: 'No broker of a group has read the bucket yet.',
    },
  },
  BackupChecked: {
    doc: 'With `backup.check`: whether the newest backup of every group could be restored at its last check.',
    isAsked: true,
    needsPerson: { Damaged: 'atOnce', NotRun: 'ifLasting' },
    reasons: {
      Passed: 'It could, and every record was whole.',
      Damaged: 'It could not; the message names the object or record.',
      NotRun: 'The check could not run; the message says why. It is tried again.',
      Pending: 'A group has not been checked yet.',
    },
  },
  Tiered: {
    doc: 'With `tiering`, or while a group has tiered files: whether the masters upload and read them.',
    isAsked: true,
    needsPerson: { Failed: 'ifLasting', Overdue: 'atOnce' },
    reasons: {
      Current: 'They do.',
      Failed:
        'The last attempt to upload, read or remove failed; the message says why. Brokers try again by themselves.',
      Overdue: 'A file of the log has waited for its upload for more than a quarter of an hour.',
      Off: '`tiering.discard` is set; the message says whether objects are left.',
      Unknown: 'A master does not answer, or has not been restarted with `tiering` yet.',
    },
  },
  Restored: {
    doc: 'With `restore`: whether the groups have begun with the messages of the backups.',
    isAsked: true,
    needsPerson: { Failed: 'ifLasting', Partial: 'atOnce' },
    reasons: {
      Done: 'They have.',
      Partial: 'They have, but the backups have more groups. The message names these groups.',
      Restoring: 'The first broker of a group is copying its backups.',
      Failed: 'A group cannot be restored; the message says why. Its broker tries again.',
      Skipped: 'A group had volumes already, and goes on with their messages.',
    },
  },
  QueueShrink: {
    doc: 'Whether queues of a topic are being removed.',
    isAsked: true,
    needsPerson: {},
    reasons: {
      WaitingForConsumers: 'The queues are closed for writing; groups still have to read them.',
      Done: 'There are as many queues as the spec says.',
    },
  },
  Paused: {
    doc: 'Whether changes wait because somebody said so, or because a roll failed or is unsafe.',
    isAsked: false,
    needsPerson: { RollFailed: 'atOnce', AwaitsApproval: 'atOnce', DiskTooFull: 'atOnce' },
    reasons: {
      ByAnnotation: 'The annotation `gantrymq.io/paused` is set.',
      RollFailed: 'A pod did not come back; change or revert the spec.',
      AwaitsApproval: '`update.supervised` is set; the message has the command.',
      DiskTooFull: 'A disk is too full for the new version; the message says what to do.',
      NotPaused: 'Changes are made.',
    },
  },
} as const satisfies Readonly<Record<string, ConditionRow>>;

export type ConditionType = keyof typeof conditionTypes;

export type ReasonOf<Type extends ConditionType> = keyof (typeof conditionTypes)[Type]['reasons'] &
  string;

export type StalledReason = ReasonOf<'Stalled'>;

/** A condition as a reconciler states it. The reason must belong to the type. */
export type StatedCondition<Stated extends ConditionType = ConditionType> = {
  readonly [Type in Stated]: {
    readonly type: Type;
    readonly status: 'True' | 'False' | 'Unknown';
    readonly reason: ReasonOf<Type>;
    readonly message: string;
  };
}[Stated];

/** After how long a condition needs a person; undefined if it never does. */
export function findPatienceMs(type: string, reason: string): number | undefined {
  const rows: Readonly<Record<string, ConditionRow>> = conditionTypes;
  const column = rows[type]?.needsPerson;
  const when = column === 'always' ? 'atOnce' : column?.[reason];
  return when && (when === 'atOnce' ? 0 : PASSING_MS);
}
