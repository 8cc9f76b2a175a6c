/** Problems between two sites: at most one for each broker group, plus the standby's lag. */
import type { GroupSite, Topology } from '../survey/topology.ts';
import { type Finding, findingOf } from './finding.ts';
import { type ProblemKind, problemTexts } from './problem-texts.ts';

/** Lower than the limit of the alert GantryStandbyBehind, because a finding does not page anyone. */
const LAG_MS_MAX = 10_000;
const CLUSTER = { type: 'cluster', name: '' } as const;

export function findSiteProblems(topology: Topology): Finding<ProblemKind>[] {
  const { brokerGroups } = topology;
  const findings = brokerGroups.flatMap(({ brokerName, site }) => {
    const kind = site && findKind(site);
    if (site === undefined || kind === undefined) return [];
    const facts = { brokerName, error: site.problems.join('; ') || '-', ...ageOf(site) };
    return findingOf(problemTexts, kind, { type: 'brokerGroup', name: brokerName }, facts);
  });
  const sites = brokerGroups.flatMap(({ site }) => site ?? []);
  const missing = new Set(sites.flatMap(({ otherGroups }) => otherGroups));
  for (const { brokerName } of brokerGroups) missing.delete(brokerName);
  if (missing.size > 0) {
    const names = [...missing].join(', ');
    findings.push(findingOf(problemTexts, 'siteLacksGroups', CLUSTER, { names }));
  }
  const count = brokerGroups.reduce(
    (sum, { lostMessages, site }) => sum + (lostMessages ?? site?.lostMessages ?? 0),
    0,
  );
  if (count > 0) findings.push(findingOf(problemTexts, 'lostMessages', CLUSTER, { count }));
  const [oldest] = sites.toSorted((one, other) => (other.lagMs ?? 0) - (one.lagMs ?? 0));
  if (!oldest || findings.length > 0 || sites.length < brokerGroups.length) return findings;
  const isSplit = sites.some(({ state }) => state !== oldest.state);
  const usual = isStandby(topology) ? 'siteIsStandby' : 'siteIsPrimary';
  const facts = { site: oldest.name, ...ageOf(oldest) };
  return [findingOf(problemTexts, isSplit ? 'sitesSplit' : usual, CLUSTER, facts)];
}

/** Whether this site is the standby. A standby knows the groups' offsets, but not their members. */
export function isStandby({ brokerGroups }: Topology): boolean {
  const states = new Set(brokerGroups.map(({ site }) => site?.state));
  return states.has('standby') && !states.has('primary');
}

function findKind({ lagMs, problems, state }: GroupSite): ProblemKind | undefined {
  if (state === 'conflict') return 'twoPrimaries';
  if (state === 'waiting') return 'primaryWaiting';
  if (lagMs !== null && lagMs > LAG_MS_MAX) return 'standbyBehind';
  return lagMs === null || problems.length > 0 ? 'standbyNotReady' : undefined;
}

function ageOf({ completeTimestamp, lagMs }: GroupSite) {
  if (completeTimestamp === null || lagMs === null) return undefined;
  return { lagMs, time: new Date(completeTimestamp).toISOString() };
}
