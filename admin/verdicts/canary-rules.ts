/**
 * Rules about a group with a canary. In each queue, each version has its own member and its own offset.
 * The lag of the queue is the lag of the version that is further behind.
 */
import { type MessageQueue, showQueue } from '../../client/mod.ts';
import { type ConsumerVersion, versionOfClient } from '../../protocol/bodies/mod.ts';
import { canaryAttributesOf } from '../groups/canary.ts';
import {
  type Canary,
  type CanaryQueue,
  dividedQueues,
  sumByVersion,
} from '../groups/canary-state.ts';
import { type Holder, isBehind, type ObservedQueue } from './observations.ts';
import { type Cause, type Evidence, lagFacts } from './verdict.ts';

type Warning = Pick<Cause, 'kind' | 'facts'>;

/** A version counts as the cause of the lag if it has this many times the other version's lag. */
const LAG_FACTOR = 2;

/** Finds mistakes in the setup of a canary, even if no messages are waiting. */
export function canaryWarningsOf(canary: Canary | undefined): Warning[] {
  if (!canary?.rule) return [];
  const { brokers, members, rule, topics } = canary;
  const textOf = (one: Canary['rule']) => JSON.stringify(one && canaryAttributesOf(one));
  const on = (kind: Warning['kind'], some: Canary['brokers'], facts = {}): Warning[] => {
    const names = some.map(({ brokerName }) => brokerName).join(', ');
    return some.length === 0 ? [] : [{ kind, facts: { ...facts, brokers: names } }];
  };
  const ignoring = brokers.filter(({ isSupported }) => !isSupported);
  const differing = brokers.filter((one) => one.isSupported && textOf(one.rule) !== textOf(rule));
  const otherBroker = brokers.find((one) => one.rule !== null)?.brokerName;
  const warnings = [
    ...on('canaryIgnored', ignoring),
    ...on('canaryRulesDiffer', differing, { otherBroker }),
  ];
  if (!brokers.some((one) => one.isSupported && one.rule !== null)) return warnings;
  const facts = { consumers: rule.consumers, timeoutMs: 1000 * rule.timeoutSeconds };
  const count = members.filter(({ version }) => version === 'canary').length;
  // A canary consumer that sends no heartbeats is not listed as a member, but its requests keep the
  // phase at `running`. So check the phases as well as the number of members.
  if (count === 0 && topics.every(({ phase }) => phase !== 'running')) {
    warnings.push({ kind: 'canaryAbsent', facts });
  }
  if (count > 0 && count === members.length) warnings.push({ kind: 'stableAbsent', facts });
  return warnings;
}

export function findCanarySetup(evidence: Evidence): Cause[] {
  const { canary, members, open } = evidence;
  const divided = dividedQueues(canary);
  const where = (holds: (queue: CanaryQueue) => boolean): ObservedQueue[] =>
    open.filter((queue) => {
      const found = divided.get(showQueue(queue));
      return found !== undefined && holds(found);
    });
  const awaited = where((queue) => queue.phase === 'waiting' && laggingOf(queue) === 'canary');
  const causes = canaryWarningsOf(canary).flatMap((warning): Cause[] => {
    if (warning.kind === 'stableAbsent') {
      return [{ ...warning, queues: where(({ lag }) => lag.stable > 0) }];
    }
    if (warning.kind !== 'canaryAbsent') return [{ ...warning, queues: [] }];
    return members.length === 0 ? [] : [{ ...warning, queues: awaited }];
  });
  if (causes.some(({ kind }) => kind === 'canaryAbsent')) return causes;
  // Remaining case: the canary has members, but none of them reads the topic of the `awaited` queues.
  return [...causes, ...findLaggingVersion({ ...evidence, open: awaited })];
}

/** Finds lag that only one version (stable or canary) causes. Rules that sum both would miss it. */
export function findLaggingVersion({ canary, open }: Evidence): Cause[] {
  const divided = dividedQueues(canary);
  const behind = Map.groupBy(open.filter(isBehind), ({ topic }) => topic);
  return [...behind].flatMap(([topic, queues]): Cause[] => {
    const own = queues.flatMap((queue) => divided.get(showQueue(queue)) ?? []);
    const lag = sumByVersion(own.map((queue) => queue.lag));
    const [version, other] =
      lag.canary > lag.stable ? (['canary', 'stable'] as const) : (['stable', 'canary'] as const);
    const isHandedBack = own.some(({ phase }) => phase === 'handedBack');
    if (isHandedBack || lag[version] <= LAG_FACTOR * lag[other]) return [];
    const members = (canary?.members ?? []).filter((member) => member.version === version);
    return [
      {
        kind: `${version}Behind`,
        facts: { ...lagFacts(queues), topic, otherLag: lag[other] },
        queues: open.filter((queue) => queue.topic === topic && queue.lag > 0),
        members: members.map(({ clientId }) => clientId),
      },
    ];
  });
}

/**
 * Returns a filter that keeps, for each queue, only the members of the version that is behind. The
 * other rules then treat that version as if it were the whole group.
 */
export function laggingHolders(canary: Canary | undefined) {
  const divided = dividedQueues(canary);
  const rules = new Map(
    canary?.brokers.map((one) => [one.brokerName, one.isSupported && one.rule]),
  );
  return (queue: MessageQueue, holders: readonly Holder[]): readonly Holder[] => {
    const rule = rules.get(queue.brokerName);
    if (!rule) return holders;
    const found = divided.get(showQueue(queue));
    const version = found === undefined ? 'stable' : laggingOf(found);
    return holders.filter(({ clientId }) => versionOfClient(rule, clientId) === version);
  };
}

/** The version whose members must consume to reduce the lag of the queue. */
function laggingOf({ lag, phase }: CanaryQueue): ConsumerVersion {
  return phase !== 'handedBack' && lag.canary > lag.stable ? 'canary' : 'stable';
}
