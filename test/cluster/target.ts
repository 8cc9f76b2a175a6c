/** Where a fault strikes, and how it finds its servers. */
import type { Prng } from '../simulation/core/prng.ts';
import { type RunningCluster, serversOf } from './running-cluster.ts';
import type { GroupSpec, Role, Site } from './spec.ts';

export interface Target<C extends RunningCluster = RunningCluster> {
  readonly cluster: C;
  readonly prng: Prng;
  /** The broker group that a fault of brokers strikes. */
  readonly group: GroupSpec;
  /** The site that serves clients. */
  readonly primary: Site;
}

type ServerOf<C extends RunningCluster> = C['servers'][number];

export function allOf<C extends RunningCluster>(target: Target<C>, role: Role): ServerOf<C>[] {
  return serversOf(target.cluster, role, target.primary);
}

export function anyOf<C extends RunningCluster>(target: Target<C>, role: Role): ServerOf<C> {
  return target.prng.pick(allOf(target, role));
}

export function brokersOf<C extends RunningCluster>(target: Target<C>): ServerOf<C>[] {
  return allOf(target, 'broker').filter(({ group }) => group === target.group.name);
}

export function shuffledBrokersOf<C extends RunningCluster>(target: Target<C>): ServerOf<C>[] {
  const left = brokersOf(target);
  return [...left].flatMap(() => left.splice(target.prng.below(left.length), 1));
}

export async function masterOf<C extends RunningCluster>(target: Target<C>): Promise<ServerOf<C>> {
  const { cluster, group, primary } = target;
  const master = await cluster.findMaster(group.name, primary);
  if (master === undefined) throw new Error(`Cannot strike ${group.name}: it has no master`);
  return master;
}

export async function replicasOf<C extends RunningCluster>(
  target: Target<C>,
): Promise<ServerOf<C>[]> {
  const master = await masterOf(target);
  return brokersOf(target).filter((broker) => broker !== master);
}

/** All servers but the master and the proxies, which are clients of it. */
export async function othersOf<C extends RunningCluster>(
  target: Target<C>,
): Promise<ServerOf<C>[]> {
  const master = await masterOf(target);
  return target.cluster.servers.filter((server) => server !== master && server.role !== 'proxy');
}

export function atStandby(target: Target): Target {
  return { ...target, primary: target.primary === 'east' ? 'west' : 'east' };
}
