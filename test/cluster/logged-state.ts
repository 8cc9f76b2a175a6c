/** What the logs of real servers say about their roles. Faults and waits use it, but no checker. */
import type { ProcessServer } from './process-server.ts';
import type { Entry } from './server-log.ts';
import type { Replication } from './spec.ts';

type Servers = readonly ProcessServer[];

export interface Election {
  readonly master: ProcessServer;
  /** When it logged that it is the master. */
  readonly atMs: number;
}

const MASTER = 'This broker is the master';
const SLAVE = 'This broker is a slave';

/** The oldest first. */
export function listElections(brokers: Servers, fromMs = 0): Election[] {
  return brokers
    .flatMap((master) => {
      const entries = master.log.all.filter(({ msg }) => msg === MASTER);
      return entries.map(({ time }) => ({ master, atMs: Date.parse(time) }));
    })
    .filter(({ atMs }) => atMs >= fromMs)
    .toSorted((one, other) => one.atMs - other.atMs);
}

/** The broker that was elected last, unless it has ended or has given up since. */
export function findElected(brokers: Servers): ProcessServer | undefined {
  const master = listElections(brokers).at(-1)?.master;
  return master && findRole(master)?.msg === MASTER ? master : undefined;
}

/** The size of the SyncStateSet, as the controllers have last confirmed it to the master. */
export function countInSync({ log }: ProcessServer): number {
  const since = log.now.slice(log.now.findLastIndex(({ msg }) => msg === MASTER));
  const change = since.findLast(({ msg }) => msg === 'Other replicas are in sync');
  return (change?.['members'] as readonly number[] | undefined)?.length ?? 1;
}

/** The id of the leader that each controller follows. */
export function listLeaders(controllers: Servers): unknown[] {
  return controllers.map(
    ({ log }) => log.now.findLast(({ msg }) => msg === 'Another leader')?.['leader'],
  );
}

export function isReady({ log }: ProcessServer): boolean {
  return log.now.some(({ msg }) => msg === 'Ready');
}

/** Why the brokers of a group, which are ready, are not in sync with their master. */
export function findGroupObstacle(
  brokers: Servers,
  replication: Replication = 'single',
): string | undefined {
  if (replication === 'single' || replication === 'configured') return findUnconnected(brokers);
  const master = findElected(brokers);
  if (master === undefined) return `${brokers[0]?.group} has no master`;
  const ofSite = brokers.filter(({ site }) => site === master.site);
  const epoch = replication === 'dledger' ? 'term' : 'masterEpoch';
  const behind = ofSite.find((broker) => findRole(broker)?.[epoch] !== findRole(master)?.[epoch]);
  if (behind !== undefined) return `${behind.name} does not follow ${master.name}`;
  const isWhole = replication === 'dledger' || countInSync(master) === ofSite.length;
  return isWhole ? undefined : `only ${countInSync(master)} are in sync with ${master.name}`;
}

function findUnconnected([master, ...replicas]: Servers): string | undefined {
  const startTime = master?.log.now[0]?.time ?? '';
  const follows = ({ msg, time }: Entry): boolean =>
    msg === 'Follows the log of the master' && time >= startTime;
  const behind = replicas.find(({ log }) => !log.now.some(follows));
  return behind && `${behind.name} does not follow its master`;
}

function findRole({ log }: ProcessServer): Entry | undefined {
  const messages = [MASTER, SLAVE, 'This broker is no longer the master'];
  return log.now.findLast(({ msg }) => messages.includes(msg));
}
