/** The broker groups of the site whose name servers are given, each as its elected broker sees it. */
import { findSwitchObstacles, generationOf, type SiteStatus } from '../../protocol/bodies/mod.ts';
import { NetworkError } from '../../runtime/mod.ts';
import { AdminError } from '../admin-error.ts';
import type { Connection } from '../connection.ts';

const LIMITS = { timeoutMs: 2000 };

export interface SiteGroup {
  readonly brokerName: string;
  /** `waiting`: the primary takes no messages. `single`: the group has no second site. */
  readonly role: 'primary' | 'standby' | 'waiting' | 'single' | 'unknown';
  /** Absent for the last two roles. */
  readonly elected?: SiteStatus & { readonly address: string; readonly generation: number };
  /** The standby has all that was acknowledged before this time. */
  readonly completeUntilMs?: number | undefined;
  readonly behindBytes?: number | undefined;
  /** Why the standby could not take over now without loss. */
  readonly obstacles: readonly string[];
}

export async function readSiteGroups(connection: Connection): Promise<SiteGroup[]> {
  const { direct, nameServers } = connection;
  const lists = await answersOf(nameServers.map((one) => direct.clusterInfo(one, LIMITS)));
  // This reports why no name server answers.
  if (lists.length === 0) lists.push(await connection.admin.clusterInfo());
  const routes = lists.flatMap(({ brokers }) => [...brokers.values()]);
  if (routes.length === 0) throw new AdminError('NotFound', 'The name servers know no broker');
  const groups = Array.from(
    Map.groupBy(routes, ({ brokerName }) => brokerName),
    ([name, its]) =>
      readGroup(connection, name, new Set(its.flatMap(({ addresses }) => [...addresses.values()]))),
  );
  return (await Promise.all(groups)).sort((a, b) => a.brokerName.localeCompare(b.brokerName));
}

async function readGroup(
  { direct }: Connection,
  brokerName: string,
  addresses: ReadonlySet<string>,
): Promise<SiteGroup> {
  const answers = await answersOf(
    Array.from(addresses, async (address) => {
      const status = await direct.site.findStatus(address, LIMITS);
      return status && { ...status, address, generation: generationOf(status.own.epoch) };
    }),
  );
  const all = answers.flatMap((answer) => (answer?.own.isElected === true ? answer : []));
  // A site's generation rises by two.
  if (new Set(all.map(({ generation }) => generation % 2)).size > 1) {
    throw new AdminError(
      'SiteRefused',
      'The name servers are of both sites, expected those of one',
    );
  }
  const [elected] = all.sort((one, other) => other.own.epoch - one.own.epoch);
  if (elected !== undefined) return { brokerName, elected, ...judge(elected) };
  return answers.length > 0 && answers.every((answer) => answer === undefined)
    ? { brokerName, role: 'single', obstacles: ['the group has no second site'] }
    : { brokerName, role: 'unknown', obstacles: ['no elected broker answers at this site'] };
}

function judge({ own, peer, peerAddress, problem }: SiteStatus): Omit<SiteGroup, 'brokerName'> {
  const [primary, standby] = own.isPrimary ? [own, peer] : [peer, own];
  const hasBoth = peerAddress !== undefined && primary !== undefined && standby !== undefined;
  const obstacles = hasBoth
    ? findSwitchObstacles(primary, standby)
    : ['the other site does not answer'];
  const ofPrimary = own.isServing ? 'primary' : 'waiting';
  return {
    role: own.isPrimary ? ofPrimary : 'standby',
    completeUntilMs: standby?.completeUntilMs,
    behindBytes: primary && standby && Math.max(0, primary.logEnd - standby.logEnd),
    obstacles: problem === undefined ? obstacles : [problem],
  };
}

/** Leaves out the servers that cannot be reached. */
async function answersOf<T>(calls: readonly Promise<T>[]): Promise<T[]> {
  return (await Promise.allSettled(calls)).flatMap((result) => {
    if (result.status === 'fulfilled') return [result.value];
    if (result.reason instanceof NetworkError) return [];
    throw result.reason;
  });
}
