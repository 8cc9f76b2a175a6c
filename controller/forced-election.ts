/**
 * An election by a person's order, for a group whose complete brokers are gone for good. The first
 * request is a preview. The second one names the epoch of the preview, so it fails if the group has
 * had an election since.
 */
import { type ForcedElection, forcedElection } from '../protocol/bodies/mod.ts';
import { type controllerRequests, Failure } from '../protocol/mod.ts';
import type { Handlers } from '../remoting/mod.ts';
import type { BrokerGroup } from './commands.ts';
import { REASONS } from './election-history.ts';
import { chooseBest } from './election-rules.ts';
import type { Heartbeat } from './live-brokers.ts';
import type { ControllerParts } from './parts.ts';
import { completeReplicas } from './safety.ts';
import { awaitReadBarrier, orThrow } from './state-access.ts';

const FORCED = { kind: 'forcedElection', reason: REASONS.forced } as const;

export function forcedElectionHandlers(
  parts: ControllerParts,
): Pick<Handlers<typeof controllerRequests>, 'CONTROLLER_FORCE_ELECTION'> {
  const { elections, groups, live } = parts;
  return {
    CONTROLLER_FORCE_ELECTION: async ({ header: { brokerName, brokerId, masterEpoch } }) => {
      await awaitReadBarrier(parts);
      const group = groups.find(brokerName);
      if (group === undefined) {
        throw new Failure('BrokerMetadataNotFound', `There is no broker group "${brokerName}"`);
      }
      const alive = live.of(brokerName).filter((broker) => group.replicas.has(broker.brokerId));
      const master = requireMaster(alive, brokerId);
      const body = forcedElection.encode(describe(parts, group, master));
      if (masterEpoch === undefined) return { body };
      const changed = 'Cannot force the election: the group has had another one since the preview';
      const outcome = await elections.hold(brokerName, FORCED, (now) =>
        now.group.masterEpoch === masterEpoch
          ? { master, acceptsLoss: true }
          : new Failure('ElectMasterFailed', changed),
      );
      orThrow(outcome);
      return { body };
    },
  };
}

function requireMaster(alive: readonly Heartbeat[], wanted: number | undefined): Heartbeat {
  const master = chooseBest(alive.filter(({ brokerId }) => (wanted ?? brokerId) === brokerId));
  if (master !== undefined) return master;
  const ids = alive.map(({ brokerId }) => brokerId).join(', ');
  const reason = ids === '' ? 'no broker of the group is alive' : `only brokers ${ids} are alive`;
  throw new Failure('ElectMasterFailed', `Cannot force an election: ${reason}`);
}

function describe(
  { live }: ControllerParts,
  group: BrokerGroup,
  master: Heartbeat,
): ForcedElection {
  const { brokerName, masterEpoch } = group;
  const complete = completeReplicas(group);
  const replicas = Array.from(group.replicas, ([brokerId, { address }]) => {
    const { confirmOffset, epoch, maxOffset } = live.lastOf(brokerName, brokerId) ?? {};
    const isAlive = live.isAlive(brokerName, brokerId);
    const wasComplete = complete.includes(brokerId);
    return { address, brokerId, confirmOffset, epoch, isAlive, maxOffset, wasComplete };
  });
  return { masterEpoch, brokerId: master.brokerId, replicas };
}
