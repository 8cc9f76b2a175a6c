/**
 * Plans the next step in scaling the quorum of controllers. Pure.
 *
 * One controller joins at a time: new controllers without state must never form a majority, or they
 * would start a Raft group of their own. The leader gives a new controller a vote once it has
 * caught up. Controllers leave the group before their pods are removed.
 */
import { peerId } from '../../../manifest/mod.ts';
import type { SetFacts } from '../core/stateful-set-facts.ts';

export interface QuorumFacts {
  readonly wanted: number;
  readonly set: Pick<SetFacts, 'replicas'> | undefined;
  readonly present: number;
  /** The ids of the controllers with a vote; undefined while there is no leader. */
  readonly voters: readonly string[] | undefined;
}

export interface QuorumPlan {
  readonly pods: number;
  /** Every controller whose ordinal is below this number should have a vote. */
  readonly peers: number;
}

export function planQuorum({ wanted, set, present, voters }: QuorumFacts): QuorumPlan {
  const pods = set?.replicas ?? present;
  if (pods === 0 || pods === wanted) return { pods: wanted, peers: wanted };
  if (pods < wanted) {
    const isWhole = Array.from({ length: pods }, (_, ordinal) => peerId(ordinal)).every((id) =>
      voters?.includes(id),
    );
    const next = isWhole ? pods + 1 : pods;
    return { pods: next, peers: next };
  }
  const isLeaving = (ordinal: number): boolean => voters?.includes(peerId(ordinal)) === false;
  let needed = pods;
  while (needed > wanted && isLeaving(needed - 1)) needed--;
  return { pods: needed, peers: wanted };
}
