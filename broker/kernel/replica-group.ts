/** The only place that chooses who decides the broker's role: its settings, controllers or Raft. */
import type { BrokerConfig } from '../config.ts';
import { ConfiguredRoles } from '../replication/configured-roles.ts';
import { ControllerElections } from '../replication/controllers/elections.ts';
import { DledgerElections } from '../replication/dledger/elections.ts';
import type { Elections } from '../replication/elections.ts';
import { LOG_KINDS } from '../replication/log-kinds.ts';
import { Replication, type ReplicationParts } from '../replication/replication.ts';
import { SitePort } from '../replication/site-port.ts';
import { BrokerRole } from '../storing/role.ts';

/** How long `role.isNew` stays true. It exceeds `FORMER_MS`, when clients leave a former master. */
const NEW_ROLE_MS = 300;

export interface ReplicaGroup {
  readonly role: BrokerRole;
  readonly replication: Replication;
  /** The same object as `replication`, with a narrower type. Set only in a group without elections. */
  readonly configured?: Replication<ConfiguredRoles>;
  /** Only a group with controllers can have a second site. */
  readonly sitePort?: SitePort;
}

export function openGroup(given: Omit<ReplicationParts, 'logKind' | 'role'>): ReplicaGroup {
  const { config, runtime, store } = given;
  const mode = modeOf(config);
  const role = new BrokerRole(1);
  const open = <Source extends Elections>(Kind: new (replication: Replication) => Source) =>
    new Replication({ ...given, logKind: LOG_KINDS[mode], role }, Kind);
  store.fence(true);
  role.onChange(() => store.fence(!role.isMaster));
  if (mode === 'configured') {
    role.become(config.brokerRole === 'SLAVE' ? config.brokerId : 0);
    const replication = open(ConfiguredRoles);
    return { role, replication, configured: replication };
  }
  const replication = open<Elections>(mode === 'dledger' ? DledgerElections : ControllerElections);
  store.confirmBy(replication.findConfirmed);
  role.become(replication.ownId || 1);
  showRole(config, role);
  role.onChange(() => {
    showRole(config, role);
    role.isNew = true;
    runtime.clock.after(NEW_ROLE_MS, () => (role.isNew = false));
  });
  const { elections } = replication;
  return {
    role,
    replication,
    ...(elections instanceof ControllerElections && {
      sitePort: new SitePort(replication as Replication<ControllerElections>),
    }),
  };
}

function modeOf(config: BrokerConfig): keyof typeof LOG_KINDS {
  if (config.enableDLegerCommitLog) return 'dledger';
  return config.enableControllerMode ? 'controllers' : 'configured';
}

/** Writes the elected role into the settings, so that tools see it there, as in RocketMQ. */
function showRole(config: BrokerConfig, { brokerId, isMaster }: BrokerRole): void {
  const shown: Partial<BrokerConfig> = { brokerId, brokerRole: isMaster ? 'SYNC_MASTER' : 'SLAVE' };
  Object.assign(config, shown);
}
