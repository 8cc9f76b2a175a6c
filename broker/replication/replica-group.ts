/** Builds replication. The only place that chooses who decides the role: settings, controllers or Raft. */
import type { BrokerConfig } from '../config.ts';
import { BrokerRole } from '../storing/role.ts';
import { type ConfiguredPort, ConfiguredRoles, type FindMembers } from './configured-roles.ts';
import { ControllerElections } from './controllers/elections.ts';
import { DledgerElections } from './dledger/elections.ts';
import { Driver, type DriverParts, type ElectionParts, type Replica } from './driver.ts';
import type { Elections } from './elections.ts';
import { LOG_KINDS } from './log-kinds.ts';
import { type MemberParts, openMember } from './member.ts';
import { Replication } from './replication.ts';
import { SitePort } from './site-port.ts';

/** How long `role.isNew` stays true. It exceeds `FORMER_MS`, when clients leave a former master. */
const NEW_ROLE_MS = 300;

export interface ReplicaGroup {
  readonly role: BrokerRole;
  readonly replication: Replication;
  /** Set only in a group without elections. */
  readonly configured?: ConfiguredPort;
  /** Only a group with controllers can have a second site. */
  readonly sitePort?: SitePort;
}

type ReplicaParts = MemberParts & Pick<DriverParts, 'admission' | 'ports' | 'topics'>;

export function openGroup(
  given: Omit<ReplicaParts, 'logKind' | 'role'> & { readonly findMembers: FindMembers },
): ReplicaGroup {
  const { config, findMembers, store } = given;
  const mode = modeOf(config);
  const role = new BrokerRole(1);
  const parts = { ...given, logKind: LOG_KINDS[mode], role };
  store.fence(true);
  role.onChange(() => store.fence(!role.isMaster));
  if (mode === 'configured') {
    role.become(config.brokerRole === 'SLAVE' ? config.brokerId : 0);
    const replica = openReplica(parts, (own) => new ConfiguredRoles(own, findMembers));
    return { role, replication: new Replication(replica), configured: replica.elections };
  }
  if (mode === 'dledger') {
    const replica = openReplica(parts, (own) => new DledgerElections(own));
    awaitElections(replica);
    return { role, replication: new Replication(replica) };
  }
  const replica = openReplica(parts, (own) => new ControllerElections(own));
  awaitElections(replica);
  return { role, replication: new Replication(replica), sitePort: new SitePort(replica) };
}

function modeOf(config: BrokerConfig): keyof typeof LOG_KINDS {
  if (config.enableDLegerCommitLog) return 'dledger';
  return config.enableControllerMode ? 'controllers' : 'configured';
}

function openReplica<Source extends Elections>(
  parts: ReplicaParts,
  openElections: (parts: ElectionParts) => Source,
): Replica<Source> {
  const member = openMember(parts);
  const driver: Driver = new Driver({ ...parts, ...member, elections: () => elections });
  const elections = openElections({ ...member, driver });
  // Save the new boot id last, because the elections need the old id to detect a power failure.
  member.state.note({});
  return { ...member, driver, elections };
}

/** The broker begins as a slave, and the elections decide its role and its confirm offset. */
function awaitElections({ config, driver, role, runtime, store }: Replica): void {
  store.confirmBy(driver.findConfirmed);
  role.become(driver.ownId || 1);
  showRole(config, role);
  role.onChange(() => {
    showRole(config, role);
    role.isNew = true;
    runtime.clock.after(NEW_ROLE_MS, () => (role.isNew = false));
  });
}

/** Writes the elected role into the settings, so that tools see it there, as in RocketMQ. */
function showRole(config: BrokerConfig, { brokerId, isMaster }: BrokerRole): void {
  const shown: Partial<BrokerConfig> = { brokerId, brokerRole: isMaster ? 'SYNC_MASTER' : 'SLAVE' };
  Object.assign(config, shown);
}
