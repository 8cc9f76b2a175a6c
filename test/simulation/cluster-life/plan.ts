/**
 * What a seed draws: a cluster, its topics with their applications, and the steps of its life. Rows
 * are drawn by their names, so a new row of a table leaves most plans as they were.
 */
import {
  type ConsumerName,
  consumerKinds,
  type ProducerKind,
  type ProducerName,
  producerKinds,
  type TopicType,
} from '../../applications/clients.ts';
import { type FaultName, faults } from '../../cluster/faults.ts';
import type { ClusterSpec, GroupSpec, Replication } from '../../cluster/spec.ts';
import { Prng } from '../core/prng.ts';

export interface ConsumerPlan {
  readonly group: string;
  readonly kind: ConsumerName;
  readonly from: 'first' | 'last';
  readonly members: number;
  readonly tags: readonly string[] | undefined;
  readonly isOrdered: boolean;
  /** The members leave the order to the group's setting, or to the topic's type. */
  readonly followsGroup: boolean;
  /** Otherwise the group comes into being when its first member starts. */
  readonly isCreated: boolean;
}

export interface TopicPlan {
  readonly name: string;
  readonly type: TopicType;
  readonly queues: number;
  readonly isIdempotent: boolean;
  readonly producers: readonly ProducerName[];
  readonly consumers: readonly ConsumerPlan[];
}

export interface Plan {
  readonly spec: ClusterSpec;
  readonly topics: readonly TopicPlan[];
  /** Whether the first messages of all topics have expired when the applications start. */
  readonly isOld: boolean;
  /** Seeds the choices about a compacted topic, if the life has one. */
  readonly pricesSeed?: number | undefined;
  /** Set if the applications make trouble for their Node clients. */
  readonly troubles?: TroublePlan | undefined;
  readonly steps: number;
}

export interface TroublePlan {
  readonly seed: number;
  /** The time before the first step. Some rules for clients hold only in a calm cluster. */
  readonly calmMs: number;
  /** This topic also has a broadcasting member. */
  readonly broadcastTopic: string | undefined;
}

export const TAGS = ['placed', 'paid', 'refunded'];

/** Enough for a message that was given up to come again, also after a retry's delay. */
const CALM_MS = 30_000;
const REPLICATIONS: readonly Replication[] = [
  'single',
  'single',
  'controllers',
  'controllers',
  'configured',
  'dledger',
];
const TYPES: readonly TopicType[] = ['NORMAL', 'NORMAL', 'FIFO', 'FIFO', 'DELAY', 'TRANSACTION'];
const BROKER_SETTINGS = [
  // As in a manifest. Otherwise a running producer would bring a deleted topic back.
  'autoCreateTopicEnable=false',
  // Small files, so that a life fills several.
  'mappedFileSizeCommitLog=131072',
  'mappedFileSizeConsumeQueue=2000',
  'maxMessageSize=32768',
  'maxHashSlotNum=100',
  'maxIndexNum=4000',
];

export function drawPlan(seed: number): Plan {
  const root = new Prng(seed);
  const prng = root.stream('plan');
  const topics = ['orders', 'payments', 'stock'].slice(0, prng.between(2, 3));
  const spec = drawSpec(root.stream('cluster'), seed % 2 === 0);
  return {
    spec,
    pricesSeed: seed % 7 === 1 && spec.hasStandby !== true ? seed : undefined,
    topics: topics.map((name) => drawTopic(root.stream(name), name)),
    troubles: drawTroubles(root.stream('troubles'), topics),
    isOld: prng.chance(1, 3),
    steps: prng.between(2, 4),
  };
}

export function drawGroup(prng: Prng, name: string, hasStandby = false): GroupSpec {
  if (!hasStandby) return { name, replication: prng.pick(REPLICATIONS) };
  return { name, replication: 'controllers', brokers: prng.pick([1, 1, 3]) };
}

export function drawConsumer(prng: Prng, group: string, type: TopicType): ConsumerPlan {
  const kind = drawRow(prng, Object.keys(consumerKinds) as ConsumerName[]);
  const { choosesStart, orderedBy } = consumerKinds[kind];
  const from = prng.chance(1, 2) && choosesStart ? 'first' : 'last';
  return {
    group,
    kind,
    from,
    followsGroup: orderedBy === 'group' || (kind === 'node' && from === 'last'),
    members: prng.between(1, 2),
    tags: prng.chance(1, 4) ? TAGS.slice(0, 2) : undefined,
    isOrdered: type === 'FIFO' && orderedBy !== 'nobody',
    isCreated: prng.chance(3, 4),
  };
}

export function drawFault(prng: Prng, spec: ClusterSpec, group: GroupSpec): FaultName {
  const names = Object.keys(faults) as FaultName[];
  return drawRow(
    prng,
    names.filter((name) => faults[name].fits?.(spec, group) ?? true),
  );
}

/** Each name draws a lot of its own, and the highest wins. */
export function drawRow<T extends string>(prng: Prng, names: readonly T[]): T {
  const round = prng.next();
  const lotOf = (name: T): number => prng.stream(`${round} ${name}`).next();
  return names.reduce((best, name) => (lotOf(name) > lotOf(best) ? name : best));
}

function drawSpec(prng: Prng, isSecured: boolean): ClusterSpec {
  const hasStandby = prng.chance(1, 6);
  const names = ['a', 'b', 'c'].slice(0, prng.pick(hasStandby ? [1, 2, 2] : [1, 2, 2, 3]));
  const proxy = ['httpEnabled=true', 'passwordsWithoutTls=true'];
  return {
    groups: names.map((name) => drawGroup(prng, name, hasStandby)),
    nameServers: hasStandby ? 1 : prng.between(1, 2),
    controllers: prng.pick([1, 1, 3]),
    proxies: prng.between(1, 2),
    // With TLS, a seed would not repeat its run.
    security: isSecured ? 'users' : 'none',
    hasStandby,
    settings: {
      broker: BROKER_SETTINGS,
      proxy: hasStandby ? [...proxy, 'namesrvAddr=names0:9876;west-names0:9876'] : proxy,
    },
  };
}

/** The other lives keep clients that run for long, with their old routes and connections. */
function drawTroubles(prng: Prng, topics: readonly string[]): TroublePlan | undefined {
  if (prng.chance(2, 3)) return undefined;
  return {
    seed: prng.next(),
    calmMs: prng.pick([0, CALM_MS]),
    broadcastTopic: prng.chance(1, 2) ? prng.pick(topics) : undefined,
  };
}

function drawTopic(prng: Prng, name: string): TopicPlan {
  const type = prng.pick(TYPES);
  const kinds = Object.entries<ProducerKind>(producerKinds)
    .filter(([, { types }]) => types.includes(type))
    .map(([kind]) => kind as ProducerName);
  return {
    name,
    type,
    queues: prng.between(1, 3),
    isIdempotent: prng.chance(1, 4),
    producers: Array.from({ length: prng.between(1, 2) }, () => drawRow(prng, kinds)),
    consumers: Array.from({ length: prng.between(1, 2) }, (_, index) =>
      drawConsumer(prng, `${name}-readers${index}`, type),
    ),
  };
}
