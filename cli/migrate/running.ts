/** Looks at a running cluster. All its requests only read. */
import { type Connection, requireBrokers } from '../../admin/mod.ts';
import { topicKind } from '../../client/mod.ts';
import type { Host } from '../../config/mod.ts';
import { controllerSchema } from '../../controller/mod.ts';
import { formatAddress } from '../../runtime/mod.ts';
import { exitNameOf } from '../failure.ts';
import { addConsumerGroups, addTopics } from './entities.ts';
import { judgeNameServer } from './files.ts';
import { judgeBroker, judgeSettings } from './settings.ts';
import { hasOtherQueues, type Pair } from './slave-queues.ts';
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
  const { direct, nameServers } = connection;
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
    const asked = direct.nameServerConfig(address);
    await look(`name server ${address}`, asked, (source) => judgeNameServer(survey, source));
  }
  const listed = new Set<string>();
  for (const { brokerName, brokerId, address } of brokers) {
    connection.onProgress(`Asking ${address}`);
    await look(`${brokerName} ${address}`, direct.brokerConfig(address), async (source) => {
      const settings = new Map(source.settings);
      const isInContainer = settings.get('isInBrokerContainer') === 'true';
      settings.delete('isInBrokerContainer');
      const { config } = judgeBroker(survey, { ...source, settings }, { isInContainer });
      const master = brokers.find((one) => one.brokerName === brokerName && one.brokerId === 0);
      if (master !== undefined && brokerId !== 0) {
        await judgeSlave(survey, connection, source.subject, {
          master: master.address,
          slave: address,
        });
      }
      // The master comes first.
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
    await look(`controller ${address}`, direct.controllerConfig(address), (source) =>
      judgeSettings(survey, controllerSchema, source),
    );
  }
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
