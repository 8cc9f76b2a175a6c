/** A slave that acts as master while its master is away. Only groups with configured roles have it. */

import type { RemotingClient } from '../../../network/remoting/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { formatAddress, type Runtime } from '../../../runtime/mod.ts';
import { type BrokerConfig, hasElections } from '../../config.ts';
import { openPop } from '../../consume/pop/feature.ts';
import type { Feature } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { openDelays } from '../../send/delays/feature.ts';
import { openTimers } from '../../send/timers/feature.ts';
import { openTransactions } from '../../send/transactions/feature.ts';
import { openLite } from '../lite/feature.ts';
import { progressHandlers, withReturningMaster } from './acting-handlers.ts';
import { MasterSide } from './master-side.ts';
import { Members } from './members.ts';
import { SlaveSide } from './slave-side.ts';
import { strictLockHandlers } from './strict-locks.ts';

export const actingMaster = {
  /** Turns `enableSlaveActingMaster` off if the group has elections. RocketMQ allows setting both. */
  prepare({ log }: Runtime, config: BrokerConfig) {
    if (config.enableSlaveActingMaster && hasElections(config)) {
      const reason = 'enableSlaveActingMaster has no effect: the group elects a new master';
      log.warn('Setting does not hold as written', { reason });
      // Changes the object in place, because a copy would miss later changes of live options.
      Object.assign(config, { enableSlaveActingMaster: false });
    }
    return Promise.resolve(openActingMaster);
  },
};

function openActingMaster(kernel: Kernel): Feature {
  const { address, config, configured, features, metrics, otherBrokers, registration, role } =
    kernel;
  if (configured === undefined) return { handlers: { TAKE_SLAVE_PROGRESS: refuseProgress } };
  const { transactions } = features.require(openTransactions);
  const members = new Members(kernel);
  const client: Pick<RemotingClient, 'request'> = {
    request: (...call) => otherBrokers.client.request(...call),
  };
  const common = {
    ...kernel,
    lightOffsets: features.find(openLite)?.lightOffsets,
    roles: configured,
    members,
    client,
  };
  const master = new MasterSide({
    ...common,
    addresses: {
      masterAddress: formatAddress(address),
      masterHaAddress: formatAddress({ host: address.host, port: config.haListenPort }),
    },
    ownEscapes: () => slave.release(),
    onOnline: () => registration.refresh(),
    onHalvesEscaped: () => transactions.checkNow(),
  });
  const slave = new SlaveSide({
    ...common,
    delays: features.require(openDelays).delays,
    timers: features.require(openTimers).timers,
    pop: features.require(openPop).pop,
    transactions,
  });
  if (config.enableSlaveActingMaster || config.lockInStrictMode) {
    role.whileMaster(members);
    role.whileSlave(members);
  }
  role.whileMaster(master);
  role.whileSlave(slave);
  if (config.enableSlaveActingMaster) {
    const labels = { broker_group: config.brokerName };
    metrics.gantry_broker_acting_master.observe(() => [{ labels, value: Number(slave.isActing) }]);
    metrics.gantry_escape_held_messages.observe(() => [{ labels, value: slave.heldCount }]);
  }
  const parts = { ...common, master, slave };
  return {
    handlers: progressHandlers(parts),
    findSlaveCommits: () => slave.commits,
    intercept: (ordinary) => ({
      ...withReturningMaster(parts, ordinary),
      ...(config.lockInStrictMode && strictLockHandlers({ ...common, ordinary })),
    }),
  };
}

function refuseProgress(): never {
  throw new Failure('IllegalOperation', 'Cannot take the progress: this group elects its master');
}
