/** Examines a running cluster. All requests are read-only. */
import { type Connection, requireBrokers } from '../../../admin/mod.ts';
import { type QueueStatus, topicKind } from '../../../client/mod.ts';
import { controllerSchema } from '../../../controller/mod.ts';
import { exitNameOf } from '../../../runtime/command/mod.ts';
import type { Host } from '../../../runtime/config/mod.ts';
import { formatAddress } from '../../../runtime/mod.ts';
import { judgeElectedGroups, judgeSyncMaster } from './copies.ts';
import { judgeReportedDisk } from './disks.ts';
import { addConsumerGroups, addTopics } from './entities.ts';
import { judgeNameServer } from './files.ts';
import { findHiddenUsers, withHiddenUser } from './server-user.ts';
import { judgeBroker, judgeSettings } from './settings.ts';
import type { Settings, Survey } from './survey.ts';

const NOT_COMPARED =
  'it does not know all topics of its master yet, so their queues were not compared: check again in a minute';
const EMPTY_STORE =
  'it would lack messages as master. Remove its store when the master runs as Gantry; in a DLedger group, before its own start as Gantry';

export async function surveyRunning(
  survey: Survey,
  connection: Connection,
  host: Host,
): Promise<void> {
  const { direct, inspector, nameServers } = connection;
  const brokers = await requireBrokers(connection, {});
  const look = async (
    subject: string,
    asked: Promise<Settings>,
    judge: (source: Parameters<typeof judgeBroker>[1]) => unknown,
  ): Promise<void> => {
    try {
      await judge({ subject, settings: await asked, host, isRunning: true });
    } catch (error) {
      if (!['Unreachable', 'Rejected'].includes(exitNameOf(error))) throw error;
      survey.add('blocks', subject, `it could not be checked: ${(error as Error).message}`);
    }
  };
  for (const address of nameServers) {
    const asked = direct.nameServerConfig(address).then(withHiddenUser);
    await look(`name server ${address}`, asked, (source) => judgeNameServer(survey, source));
  }
  const listed = new Set<string>();
  for (const { brokerName, brokerId, address } of brokers) {
    connection.onProgress(`Asking ${address}`);
    await look(`${brokerName} ${address}`, direct.brokerConfig(address), async (source) => {
      const settings = new Map([...source.settings, ...(await findHiddenUsers(direct, address))]);
      const isInContainer = settings.get('isInBrokerContainer') === 'true';
      settings.delete('isInBrokerContainer');
      const { config } = judgeBroker(survey, { ...source, settings }, { isInContainer });
      const members = brokers.filter((one) => one.brokerName === brokerName);
      const master = members.find((one) => one.brokerId === 0);
      await judgeSyncMaster(survey, source.subject, config, () => inspector.replication(address));
      judgeReportedDisk(survey, source.subject, config, await direct.runtimeInfo(address));
      if (master !== undefined && brokerId !== 0) {
        await judgeSlave(survey, connection, source.subject, {
          master: master.address,
          slave: address,
        });
      }
      // Topics and groups are read from a group's first broker, which is its master.
      if (listed.has(brokerName)) return;
      listed.add(brokerName);
      addTopics(survey, await direct.topicConfigs(address), config);
      addConsumerGroups(survey, await direct.groupConfigs(address));
    });
  }
  const controllers = survey.brokers.flatMap(({ config }) =>
    config.enableControllerMode ? config.controllerAddr.map(formatAddress) : [],
  );
  for (const address of new Set(controllers)) {
    await look(
      `controller ${address}`,
      direct.controllerConfig(address).then(withHiddenUser),
      (source) => judgeSettings(survey, controllerSchema, source),
    );
  }
  await judgeElectedGroups(survey, direct);
}

async function judgeSlave(
  survey: Survey,
  connection: Connection,
  subject: string,
  pair: Pair,
): Promise<void> {
  const { direct } = connection;
  const known = new Set((await direct.topicConfigs(pair.slave)).map(({ topic }) => topic));
  for (const { topic } of await direct.topicConfigs(pair.master)) {
    if (topicKind(topic, []) === 'system') continue;
    if (!known.has(topic)) {
      survey.add('differs', subject, NOT_COMPARED);
    } else if (await hasOtherQueues(connection, pair, topic)) {
      survey.add('blocks', subject, `its queues of ${topic} are not its master's: ${EMPTY_STORE}`);
    }
  }
}

interface Pair {
  readonly master: string;
  readonly slave: string;
}

type Readers = {
  readonly direct: Pick<Connection['direct'], 'findTopicStatus'>;
  readonly inspector: Pick<Connection['inspector'], 'findLogOffset'>;
};

/** Whether a RocketMQ slave kept a deleted topic's queues, and lacks the recreated topic's messages. */
export async function hasOtherQueues(
  readers: Readers,
  pair: Pair,
  topic: string,
): Promise<boolean> {
  // Ask the slave first. Queues keep growing, so in the other order the slave could seem ahead.
  const ofSlave = (await readers.direct.findTopicStatus(pair.slave, topic)) ?? [];
  const ofMaster = (await readers.direct.findTopicStatus(pair.master, topic)) ?? [];
  const results = ofSlave.flatMap((queue) => {
    const theirs = ofMaster.find(({ queueId }) => queueId === queue.queueId);
    return theirs === undefined ? [] : differs(readers, pair, queue, theirs);
  });
  return (await Promise.all(results)).includes(true);
}

/** Compares two queues at their first common offset, because stale entries are at a queue's start. */
async function differs(
  { inspector }: Readers,
  { master, slave }: Pair,
  queue: QueueStatus,
  theirs: QueueStatus,
): Promise<boolean> {
  if (queue.offsetMax > theirs.offsetMax) return true;
  const first = Math.max(queue.offsetMin, theirs.offsetMin);
  if (first >= queue.offsetMax) return false;
  const [one, other] = await Promise.all(
    [master, slave].map((broker) => inspector.findLogOffset(broker, queue, first)),
  );
  return one !== undefined && other !== undefined && one !== other;
}
