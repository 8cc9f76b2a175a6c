/** Creates and connects the parts of `acting/`. Only groups with configured roles have them. */
import { Failure } from '../../protocol/mod.ts';
import type { RemotingClient } from '../../remoting/mod.ts';
import { formatAddress, type Log } from '../../runtime/mod.ts';
import { actingHandlers } from '../acting/acting-handlers.ts';
import { MasterSide, type MasterSideParts } from '../acting/master-side.ts';
import { Members } from '../acting/members.ts';
import { SlaveSide } from '../acting/slave-side.ts';
import { strictLockHandlers } from '../acting/strict-locks.ts';
import { type BrokerConfig, hasElections } from '../config.ts';
import type { Registration } from '../registration/registration.ts';
import type { BrokerParts } from './components.ts';
import type { BrokerHandlers } from './requests.ts';

/** Turns `enableSlaveActingMaster` off if the group has elections. RocketMQ allows setting both. */
export function preferElections(log: Log, config: BrokerConfig): void {
  if (!config.enableSlaveActingMaster || !hasElections(config)) return;
  const reason = 'enableSlaveActingMaster has no effect: the group elects a new master';
  log.warn('Setting does not hold as written', { reason });
  // Changes the object in place, because a copy would miss later changes of live options.
  Object.assign(config, { enableSlaveActingMaster: false });
}

/** Returns `others` plus the handlers of `acting/`, which replace some of them. */
export function addActingMaster(
  parts: BrokerParts,
  registration: Registration,
  others: BrokerHandlers,
): BrokerHandlers {
  const { role, configured: replication } = parts.group;
  if (replication === undefined) {
    return { ...others, TAKE_SLAVE_PROGRESS: refuseProgress };
  }
  const { runtime, config, address, metrics } = parts;
  const client: Shared['client'] = {
    request: (...call) => parts.otherBrokers.client.request(...call),
  };
  const members = new Members({ clock: runtime.clock, config, registration });
  const addresses = {
    masterAddress: formatAddress(address),
    masterHaAddress: formatAddress({ host: address.host, port: config.haListenPort }),
  };
  const { master, slave } = createSides(parts, {
    replication,
    registration,
    client,
    members,
    addresses,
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
  const ordinary = others as Required<BrokerHandlers>;
  return {
    ...others,
    ...actingHandlers({ config, role, replication, master, slave, ordinary }),
    ...(config.lockInStrictMode && strictLockHandlers({ config, role, members, client, ordinary })),
  };
}

function refuseProgress(): never {
  throw new Failure('IllegalOperation', 'Cannot take the progress: this group elects its master');
}

interface Shared extends Pick<MasterSideParts, 'replication' | 'members' | 'addresses'> {
  readonly registration: Registration;
  readonly client: Pick<RemotingClient, 'request'>;
}

function createSides(
  {
    runtime,
    config,
    store,
    journal,
    light: { offsets: lightOffsets },
    lostOffsets,
    otherBrokers,
    escaped,
    tables,
    storing,
    delivery,
  }: BrokerParts,
  { replication, registration, client, members, addresses }: Shared,
) {
  const { topics, groups, offsets, delays } = tables;
  const master = new MasterSide({
    clock: runtime.clock,
    log: runtime.log,
    config,
    topics,
    groups,
    offsets,
    lightOffsets,
    lostOffsets,
    journal,
    replication,
    admission: storing.admission,
    escaped,
    members,
    client,
    addresses,
    ownEscapes: () => slave.release(),
    onOnline: () => registration.refresh(),
    onHalvesEscaped: () => delivery.transactions.checkNow(),
  });
  const slave = new SlaveSide({
    runtime,
    config,
    store,
    topics,
    offsets,
    lightOffsets,
    delays,
    timers: delivery.timers,
    transactions: delivery.transactions,
    pop: delivery.pop,
    journal,
    replication,
    members,
    otherBrokers,
    client,
  });
  return { master, slave };
}
