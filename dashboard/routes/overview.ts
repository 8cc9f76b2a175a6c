/** The overview page and its stream of updates. Both are served from the collector's memory. */
import { type BrokerGroup, type Finding, findTableProblems } from '../../admin/mod.ts';
import type { Shape } from '../../admin/shapes/mod.ts';
import type * as answers from '../api/answers/cluster.ts';
import type { Grant, Person } from '../login/person.ts';
import { type ClusterState, ratesOf } from '../state/collector.ts';
import { totalsOf } from '../state/tenant-totals.ts';
import { visibleTopic } from './lists.ts';
import type { Call } from './route.ts';

const TOP_ROWS = 8;
/** A group counts as up to date if its oldest waiting message is younger than this. */
const CURRENT_MS = 5000;
/** The interval between updates of the figures, unless a broker changes its state. */
const FIGURES_MS = 2000;
const NO_FIGURES = {
  behindBytes: null,
  version: null,
  startTimestamp: null,
  inPerSecond: null,
  outPerSecond: null,
  inToday: null,
  outToday: null,
  diskUsedRatio: null,
  oldestTimestamp: null,
  timersWaiting: null,
};

type Overview = Shape<typeof answers.overview>;

export function overviewOf(
  { topology, snapshot, findings }: ClusterState,
  person: Person,
): Overview {
  const { groups, topics, tables } = snapshot;
  const ownTopics = topics
    .sorted('inPerSecond', true)
    .filter(({ kind, topic }) => kind === 'normal' && person.may('viewer', topic));
  const ownGroups = groups.sorted('lagMs', true).filter(({ group }) => person.may('viewer', group));
  return {
    ...topology,
    brokerGroups: topology.brokerGroups.map(withoutNames),
    ...(snapshot.rates ?? ratesOf(topology.brokerGroups)),
    tablesTimestamp: tables.timestamp,
    findings: findings.filter((finding) => maySee(person, finding)),
    gaps: tables.gaps,
    topicCount: ownTopics.length,
    groupCount: ownGroups.length,
    groupsBehind: ownGroups
      .filter(({ lag, lagMs }) => (lag ?? 0) > 0 && (lagMs ?? Infinity) >= CURRENT_MS)
      .slice(0, TOP_ROWS)
      .map((row) => snapshot.withTrend(row)),
    busiestTopics: ownTopics.slice(0, TOP_ROWS).map((row) => visibleTopic(person, row)),
    grants: person.shownGrants,
    ...(person.isConfined && tenantPartOf({ topology, snapshot, findings }, person)),
  };
}

function withoutNames(group: BrokerGroup): BrokerGroup {
  return {
    ...group,
    replicas: group.replicas.map(
      ({ retention: _names, pendingChanges: _more, lostValues: _topics, ...replica }) => replica,
    ),
  };
}

function maySee(person: Person, { kind, subject: { type, name } }: Finding): boolean {
  // These can name the group or topic of any team.
  if (kind === 'diskBlocked' || kind === 'changesPending') return person.hasEverywhere('viewer');
  return (type !== 'topic' && type !== 'group') || person.may('viewer', name);
}

/** The overview for a tenant. Of the servers, it shows only the brokers and whether they answer. */
function tenantPartOf({ topology, snapshot: { tables } }: ClusterState, person: Person) {
  const topics = tables.topics.filter(({ topic }) => person.may('viewer', topic));
  const groups = tables.groups.filter(({ group }) => person.may('viewer', group));
  const { inPerSecond, outPerSecond } = totalsOf(topics);
  return {
    inPerSecond,
    outPerSecond,
    // Use only the visible rows. Otherwise other tenants' problems could fill the short list.
    findings: findTableProblems(topology, { ...tables, topics, groups }),
    nameServers: [],
    controllers: [],
    events: [],
    brokerGroups: topology.brokerGroups.map((group) => ({
      ...group,
      ...(group.site && { site: { ...group.site, problems: [] } }),
      replicas: group.replicas.map(
        ({ address, error, id, isInSync, isMaster, retentionMs, state }) => {
          return { ...NO_FIGURES, address, error, id, isInSync, isMaster, retentionMs, state };
        },
      ),
    })),
  };
}

/** Server-sent events. A slow client gets only the newest state, so events do not pile up. */
export async function* overviewEvents(
  { collector, connection, person, tenants }: Call,
  signal: AbortSignal,
): AsyncGenerator<string> {
  const { clock } = connection.runtime;
  let next = Promise.withResolvers<void>();
  const wake = (): void => next.resolve();
  const stopListening = collector.listen(wake);
  signal.addEventListener('abort', wake);
  // The stream ends when the tenant's prefixes or grants change. The browser then opens a new one.
  const isCurrent = ({ prefixes, received, tenant }: Grant): boolean =>
    JSON.stringify({ prefixes, received }) === JSON.stringify(tenants.reachOf(tenant));
  let sent = { outline: '', atMs: 0 };
  try {
    yield 'retry: 1000\n\n';
    while (!signal.aborted && person.grants.every(isCurrent)) {
      next = Promise.withResolvers<void>();
      const { state } = collector;
      const now = { outline: outlineOf(state), atMs: clock.monotonicMs() };
      if (now.outline !== sent.outline || now.atMs - sent.atMs >= FIGURES_MS) {
        sent = now;
        yield `data: ${JSON.stringify(overviewOf(state, person))}\n\n`;
      }
      await next.promise;
    }
  } finally {
    stopListening();
  }
}

/** The part of the state whose changes are sent at once. */
function outlineOf({ topology, snapshot }: ClusterState): string {
  const { brokerGroups, controllers, nameServers, events } = topology;
  return JSON.stringify([
    snapshot.tables.timestamp,
    events[0],
    nameServers.map(({ error }) => error === null),
    controllers.map(({ error, isLeader }) => [error === null, isLeader]),
    brokerGroups.map(({ replicas }) =>
      replicas.map((one) => [one.state, one.isMaster, one.isInSync]),
    ),
  ]);
}
