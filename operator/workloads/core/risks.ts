/** The conditions `Spread` and `EvictionBlocked`: the effect of losing or draining a node now. Pure. */
import type { StatedCondition } from '../../../manifest/mod.ts';
import { isNew, type ObservedUnit } from './unit.ts';

type Spread = StatedCondition<'Spread'>;

/** `needed`: how many pods of one StatefulSet must work for the StatefulSet to serve. */
export function spreadCondition(units: readonly ObservedUnit[], needed: number): Spread {
  const type = 'Spread';
  const wanted = units.filter(({ isWanted }) => isWanted);
  const sets = [...Map.groupBy(wanted, ({ setName }) => setName)];
  const risks = sets.flatMap(([name, members]) => findRisk(name, members, needed) ?? []);
  const [first] = risks;
  if (first !== undefined) {
    const message = risks.map((risk) => risk.message).join('; ');
    return { type, status: 'False', reason: first.reason, message };
  }
  const message = wanted.every(({ zone }) => zone !== undefined)
    ? 'it survives the loss of any node or zone'
    : 'it survives the loss of any node; zones are unknown, because nodes have none or the operator may not read them';
  return { type, status: 'True', reason: 'Apart', message };
}

const PLACES = [
  { reason: 'SharedNode', noun: 'node', of: ({ pod }: ObservedUnit) => pod?.node },
  { reason: 'SharedZone', noun: 'zone', of: ({ zone }: ObservedUnit) => zone },
] as const;

function findRisk(
  name: string,
  members: readonly ObservedUnit[],
  needed: number,
): Pick<Spread, 'reason' | 'message'> | undefined {
  const all = members.length;
  const ready = members.filter(({ pod }) => pod?.isReady === true);
  if (ready.length < all && ready.length <= needed) {
    const message = `${name} needs all its ready pods: ${ready.length} of ${all} are ready`;
    return { reason: 'NoSpare', message };
  }
  for (const { reason, noun, of } of PLACES) {
    for (const [place, { length: count }] of Map.groupBy(ready, of)) {
      if (place === undefined || count < 2 || ready.length - count >= needed) continue;
      const cost = count === all ? `all ${all} pods` : `${count} of its ${all} pods`;
      return { reason, message: `losing ${noun} ${place} would stop ${name}: ${cost} run there` };
    }
  }
  if (all > needed) return undefined;
  const why = all === 1 ? 'it has only one pod' : `it needs all ${all} pods`;
  return { reason: 'NoSpare', message: `losing one node would stop ${name}: ${why}` };
}

export interface Eviction {
  readonly reason: 'TooFewLeft' | 'Busy';
  readonly message: string;
}

export function evictionCondition(blocked: readonly Eviction[]): StatedCondition {
  const type = 'EvictionBlocked';
  if (blocked.length === 0) {
    return { type, status: 'False', reason: 'NotBlocked', message: 'a node may be drained' };
  }
  const reason = blocked.some((one) => one.reason === 'TooFewLeft') ? 'TooFewLeft' : 'Busy';
  return { type, status: 'True', reason, message: blocked.map((one) => one.message).join('; ') };
}

/** Reports unready pods. They block evictions, as the disruption budget allows only one pod down. */
export function blockedByUnready(units: readonly ObservedUnit[]): Eviction[] {
  const wanted = units.filter(({ isWanted }) => isWanted);
  const down = wanted.filter(({ pod }) => pod?.isReady !== true);
  if (down.length === 0 || down.length === wanted.length) return [];
  const isBusy = down.every((unit) => isNew(unit) || unit.was?.operation !== undefined);
  const names = down.map(({ name }) => name).join(', ');
  const message = `no other pod may be evicted until ${names} is ready`;
  return [{ reason: isBusy ? 'Busy' : 'TooFewLeft', message }];
}
