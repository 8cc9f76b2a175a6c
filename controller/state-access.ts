/** Helpers with which request handlers read and change the replicated state. */
import { Failure } from '../protocol/mod.ts';
import { RaftRefusal } from '../raft/mod.ts';
import type { Outcome } from './broker-groups.ts';
import type { BrokerGroup } from './commands.ts';
import { addressOfMaster } from './master-election.ts';
import type { ControllerParts } from './parts.ts';

/**
 * Waits until this controller has applied every committed change. Throws if it is not the leader.
 */
export async function awaitReadBarrier({ node }: ControllerParts): Promise<void> {
  await node.readBarrier().catch(throwNotLeader);
}

export function throwNotLeader(error: unknown): never {
  if (!(error instanceof RaftRefusal)) throw error;
  throw new Failure('NotControllerLeader', 'The controller is not in leader state', {
    cause: error,
  });
}

export function orThrow(outcome: Outcome): BrokerGroup {
  if (outcome instanceof Failure) throw outcome;
  return outcome;
}

/** The header fields about the master. */
export function masterFieldsOf(group: BrokerGroup) {
  return {
    masterBrokerId: group.masterId,
    masterAddress: addressOfMaster(group),
    masterEpoch: group.masterEpoch,
    syncStateSetEpoch: group.syncStateSetEpoch,
  };
}
