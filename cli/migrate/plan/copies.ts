/** Finds running groups that lack the brokers which this version needs to take messages. */
import type { Connection } from '../../../admin/mod.ts';
import { type BrokerConfig, inSyncMinOf } from '../../../broker/mod.ts';
import type { ReplicasByGroup, Replication } from '../../../client/mod.ts';
import { exitNameOf } from '../../../runtime/command/mod.ts';
import { formatAddress } from '../../../runtime/mod.ts';
import { groupsOf } from './report.ts';
import type { Survey } from './survey.ts';

const NO_SLAVE =
  'this SYNC_MASTER has no slave that copies its log, so Gantry would answer each send with SLAVE_NOT_AVAILABLE. Start a slave, or make it an ASYNC_MASTER';

const WILL_WAIT =
  'this SYNC_MASTER waits for no slave now. As Gantry it will wait for one, unless its file has inSyncReplicas=1';

/** A running broker does not show whether its file has these options, so assume that it has not. */
const LEFT_OUT = { allAckInSyncStateSet: true, minInSyncReplicas: 0 };

type Controllers = Pick<Connection['direct'], 'replicas'>;

export function isSyncMaster(config: BrokerConfig): boolean {
  const { brokerRole, enableControllerMode, enableDLegerCommitLog } = config;
  return brokerRole === 'SYNC_MASTER' && !enableControllerMode && !enableDLegerCommitLog;
}

/** Asks the master itself, because a slave that the name servers list may copy nothing. */
export async function judgeSyncMaster(
  survey: Survey,
  subject: string,
  config: BrokerConfig,
  askReplication: () => Promise<Pick<Replication, 'replicas'>>,
): Promise<void> {
  if (!isSyncMaster(config)) return;
  const mayGoAlone = config.enableAutoInSyncReplicas && config.minInSyncReplicas <= 1;
  const hasSlave = (await askReplication()).replicas.some(({ isInSync }) => isInSync);
  if (!hasSlave && !mayGoAlone) survey.add('blocks', subject, NO_SLAVE);
  else if (config.inSyncReplicas === 1) survey.add('differs', subject, WILL_WAIT);
}

export async function judgeElectedGroups(survey: Survey, controllers: Controllers): Promise<void> {
  for (const { master, name } of groupsOf(survey)) {
    const { config } = master;
    if (!config.enableControllerMode) continue;
    const known = (await askLeader(controllers, config))?.get(name);
    if (known === undefined) {
      survey.add('blocks', name, 'it could not be checked: no controller lists its brokers');
      continue;
    }
    const all = [...known.inSyncReplicas, ...known.notInSyncReplicas];
    const size = new Set(all.map(({ brokerAddress }) => brokerAddress)).size;
    const inSync = known.inSyncReplicas.filter(({ alive }) => alive !== false).length;
    const needed = inSyncMinOf(LEFT_OUT, size);
    if (inSync < needed) {
      const remedy = 'Start the others, or remove them from the controllers';
      const lack = `${inSync} of its ${size} brokers are in sync, and Gantry refuses sends with fewer than ${needed}`;
      survey.add('blocks', name, `${lack}. ${remedy}`);
    }
    if (size < config.totalReplicas) {
      const lack = `it has ${size} brokers, and new controllers would wait for totalReplicas=${config.totalReplicas}`;
      survey.add('blocks', name, `${lack}. Correct that option`);
    }
  }
}

/** Only the leading controller answers. */
async function askLeader(
  controllers: Controllers,
  { brokerName, controllerAddr }: BrokerConfig,
): Promise<ReplicasByGroup | undefined> {
  for (const address of controllerAddr) {
    try {
      return await controllers.replicas(formatAddress(address), [brokerName]);
    } catch (error) {
      if (!['Unreachable', 'Rejected'].includes(exitNameOf(error))) throw error;
    }
  }
  return undefined;
}
