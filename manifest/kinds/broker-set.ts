/**
 * `BrokerSet`: broker groups with the same configuration. A group is one broker name: a master and
 * its replicas. Groups are the unit of scaling, replicas the redundancy in each group.
 */

import Type, { type Static } from 'typebox';
import { authBlock, networkPolicyBlock } from '../fields/access.ts';
import { backupBlock, restoreBlock } from '../fields/backup.ts';
import { encryptionBlock } from '../fields/encryption.ts';
import { imageFields } from '../fields/image.ts';
import { manifestOf } from '../fields/metadata.ts';
import { drainBlock, recoveryBlock, updateBlock } from '../fields/operations.ts';
import { externalBlock, mastersBlock, spreadBlock } from '../fields/placement.ts';
import { overridesBlock, podBlock, probesBlock } from '../fields/pod.ts';
import { referenceBlock } from '../fields/references.ts';
import { configField } from '../fields/role-config.ts';
import { setSiteBlock } from '../fields/site.ts';
import { growingStorageBlock } from '../fields/storage.ts';
import { telemetryBlocks } from '../fields/telemetry.ts';
import { tieringBlock } from '../fields/tiering.ts';
import { serverTlsBlock } from '../fields/tls.ts';
import { block } from '../schema/block.ts';
import type { Named } from '../schema/rule.ts';
import { dnsLabel, integer, oneOf } from '../schema/scalars.ts';

export const brokerSetSpec = block({
  ...imageFields,
  nameServers: referenceBlock('NameServer'),
  controllers: Type.Optional(referenceBlock('Controller')),
  clusterName: Type.Optional(
    dnsLabel({ description: "The cluster's name among clients; `metadata.name` when left out." }),
  ),
  groupPrefix: Type.Optional(
    dnsLabel({
      maxLength: 40,
      description: 'Groups are named prefix-index; `metadata.name` when left out.',
    }),
  ),
  groups: integer(0, 64, {
    default: 1,
    description:
      'Number of active groups. Leave it out of a RocketMQCluster where `kubectl scale brokerset` or an autoscaler sets it.',
  }),
  retire: Type.Array(integer(0, 127), {
    default: [],
    uniqueItems: true,
    maxItems: 128,
    description: 'Indexes of groups to drain and remove; the others take their place.',
  }),
  replicas: integer(1, 9, {
    default: 1,
    description:
      'Brokers in each group, each with a copy of its messages. Several need controllers, or `election: DLedger`.',
  }),
  election: Type.Optional(
    oneOf(['Controllers', 'DLedger'], {
      description:
        'Who elects the master of a group; `Controllers` when left out. DLedger: its 3 or 5 brokers do it themselves, and a majority holds a message before it is acknowledged. Then neither this field nor `replicas` can change.',
    }),
  ),
  durability: oneOf(['Async', 'Quorum', 'All'], {
    default: 'Quorum',
    description:
      'Which replicas hold a message before it is acknowledged. Quorum: a majority; All: every one; Async: only the master, so that its loss may lose messages.',
  }),
  flush: Type.Optional(
    oneOf(['Async', 'Sync'], {
      description:
        'Whether an acknowledgement waits for the disk. When left out: Sync while a group has one copy, which a power cut would otherwise shorten, and Async with more.',
    }),
  ),
  uncleanElection: oneOf(['Never', 'Manual'], {
    default: 'Never',
    description:
      'Manual: a broker that may lack acknowledged messages becomes the master if a person approves it; the status shows the command.',
  }),
  storage: growingStorageBlock('20Gi'),
  retentionHours: integer(1, 87_600, {
    default: 72,
    description: 'How long a message is kept after it was stored; with `tiering`, in the bucket.',
  }),
  diskWatermarks: block(
    {
      cleanAt: integer(10, 95, {
        default: 75,
        description:
          'Percent of the volume above which expired messages are deleted at any hour, even unread ones.',
      }),
      forceCleanAt: integer(30, 100, {
        default: 85,
        description:
          'Percent above which messages that nobody waits for are deleted before their retention ends.',
      }),
      rejectAt: integer(35, 100, {
        default: 90,
        description: 'Percent above which sends are refused.',
      }),
    },
    {
      default: {},
      description:
        'Thresholds for a volume that fills up. Unless one is lowered, a volume counts as at most 200Gi.',
    },
  ),
  tiering: tieringBlock(),
  encryption: encryptionBlock(),
  backup: backupBlock(),
  restore: restoreBlock(),
  telemetry: telemetryBlocks.BrokerSet,
  site: Type.Optional(setSiteBlock()),
  config: configField(),
  memory: block(
    {
      heapPercent: integer(20, 80, {
        default: 50,
        description: 'Heap as percent of the memory limit; no effect without a limit.',
      }),
    },
    { default: {}, description: 'How memory is divided.' },
  ),
  advertise: block(
    {
      mode: oneOf(['Hostname', 'PodIP'], {
        default: 'Hostname',
        description: 'What clients are told to connect to.',
      }),
      target: Type.Optional(
        oneOf(['AnyBroker', 'Master'], {
          description:
            "Where a replicated group's Service sends connections. AnyBroker, the default: replicas pass them on to the master, which moves newer clients to itself. Master: no hop for any client, but a failover needs the operator and takes longer.",
        }),
      ),
    },
    { default: {}, description: 'The address under which clients reach brokers.' },
  ),
  readFrom: Type.Optional(
    oneOf(['SameZone', 'Master'], {
      description:
        'Where consumers read. Master is the default. SameZone: those that name their zone read from the broker there. The operator must be allowed to read nodes.',
    }),
  ),
  external: externalBlock(),
  tls: serverTlsBlock(),
  auth: authBlock(),
  spread: spreadBlock('the brokers of each group'),
  masters: mastersBlock(),
  update: updateBlock(),
  drain: drainBlock(),
  recovery: recoveryBlock(),
  suspend: Type.Boolean({
    default: false,
    description: 'Stops all brokers, keeping their volumes. Ephemeral data is lost.',
  }),
  probes: probesBlock(),
  networkPolicy: networkPolicyBlock(),
  pod: podBlock(120),
  overrides: overridesBlock(),
});

export type BrokerSetSpec = Static<typeof brokerSetSpec>;

export const brokerSetManifest = manifestOf('BrokerSet', brokerSetSpec);

export type BrokerSet = Static<typeof brokerSetManifest>;

export function groupPrefix({ metadata, spec }: Named<BrokerSetSpec>): string {
  return spec.groupPrefix ?? metadata.name;
}

/** The indexes of the wanted groups: the lowest `groups` indexes that are not in `retire`. */
export function activeGroups({
  groups,
  retire,
}: Pick<BrokerSetSpec, 'groups' | 'retire'>): number[] {
  const indexes: number[] = [];
  for (let index = 0; indexes.length < groups; index++) {
    if (!retire.includes(index)) indexes.push(index);
  }
  return indexes;
}

/** The spec whose `activeGroups` are `indexes`. */
export function withGroups(spec: BrokerSetSpec, indexes: readonly number[]): BrokerSetSpec {
  const below = Array.from({ length: Math.max(0, ...indexes) }, (_, index) => index);
  const retire = below.filter((index) => !indexes.includes(index));
  return { ...spec, groups: new Set(indexes).size, retire };
}

export function clusterName({ metadata, spec }: Named<BrokerSetSpec>): string {
  return spec.clusterName ?? metadata.name;
}

export function flushOf({ flush, replicas }: Pick<BrokerSetSpec, 'flush' | 'replicas'>) {
  return flush ?? (replicas === 1 ? 'Sync' : 'Async');
}

export function isDledger({ election }: Pick<BrokerSetSpec, 'election'>): boolean {
  return election === 'DLedger';
}

/** Whether any broker of a group can become its master. */
export function hasElections(spec: Pick<BrokerSetSpec, 'controllers' | 'election'>): boolean {
  return spec.controllers !== undefined || isDledger(spec);
}
