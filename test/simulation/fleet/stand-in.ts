/**
 * A stand-in for a broker, because 3,000 real ones do not fit into the memory of one simulation. Towards
 * name servers and controllers it runs the brokers' own code. It has no store: it acknowledges messages
 * without keeping them, and gives the dashboard the settings and figures of a real broker.
 */
import {
  type BrokerConfig,
  NameServerList,
  Registration,
  stateOf,
  Topics,
} from '../../../broker/mod.ts';
import { dispatcher, RemotingServer } from '../../../network/remoting/mod.ts';
import { haRuntimeInfo, type TopicConfig, topicConfigList } from '../../../protocol/bodies/mod.ts';
import { brokerRequests, Failure } from '../../../protocol/mod.ts';
import { AssertionError, makeDurableFolder, type Runtime } from '../../../runtime/mod.ts';
import { type Followers, StandInElections } from './stand-in-elections.ts';

/** The requests that a stand-in answers with the body that a real broker has sent. */
export const COPIED = [
  'GET_BROKER_CONFIG',
  'GET_BROKER_RUNTIME_INFO',
  'AUTH_LIST_TENANTS',
] as const;
const SENT = { header: { msgId: '0'.repeat(32), queueId: 0, queueOffset: 0 } };
const NO_STORE = {
  topic(): never {
    throw new AssertionError('Expected no use of the queues of a stand-in');
  },
  useBatches: () => undefined,
  setCleanup: () => undefined,
};

/** What the stand-ins of a group share in place of a log. It outlasts their processes. */
export interface SharedLog {
  readonly topics: TopicConfig[];
  readonly followers: Followers;
  readonly copiedBodies: ReadonlyMap<(typeof COPIED)[number], Buffer>;
}

export async function startStandIn(runtime: Runtime, config: BrokerConfig, log: SharedLog) {
  makeDurableFolder(runtime.disk, config.storePathRootDir);
  const address = { host: config.brokerIP1, port: config.listenPort };
  const elections = new StandInElections(runtime, config, address, log.followers);
  const { role } = elections;
  const topics = new Topics(() => runtime.clock.wallMs(), NO_STORE);
  const nameServers = new NameServerList(runtime, config);
  const registration = new Registration({ runtime, config, address, nameServers, role, topics });
  let hasRole = false;
  elections.onRole = (masterEpoch) => {
    if (role.isMaster) {
      topics.load({ dataVersion: topics.version, topicConfigTable: tableOf(log.topics) });
      topics.beginEpoch(masterEpoch);
    }
    if (hasRole) registration.refresh();
    else registration.start();
    hasRole = true;
  };
  const handlers = handlersOf(runtime, elections, topics, log);
  await RemotingServer.listen(runtime, { address }, { dispatcher: handlers });
  elections.start();
  return {
    role,
    ready: () => hasRole && registration.isKnown,
    close: () => elections.leave().then(() => registration.stop()),
  };
}

function handlersOf(runtime: Runtime, elections: StandInElections, topics: Topics, log: SharedLog) {
  const send = () => {
    if (elections.isServing) return SENT;
    throw new Failure('ServiceNotAvailable', 'Cannot store the message: too few replicas');
  };
  const copied = COPIED.map((name) => [name, () => ({ body: log.copiedBodies.get(name) })]);
  return dispatcher(runtime, brokerRequests, {
    ...(Object.fromEntries(copied) as object),
    HEART_BEAT: () => ({ header: {} }),
    SEND_MESSAGE: send,
    SEND_MESSAGE_V2: send,
    NOTIFY_BROKER_ROLE_CHANGED: (request) => {
      elections.follow(stateOf(request));
      return {};
    },
    UPDATE_AND_CREATE_TOPIC_LIST: ({ body }) => {
      log.topics.push(...topicConfigList.decode(body).topicConfigList);
      topics.putAll(log.topics);
      return {};
    },
    GET_BROKER_HA_STATUS: () => ({
      body: haRuntimeInfo.encode({ ...haRuntimeInfo.fallback(), master: elections.role.isMaster }),
    }),
    GET_BROKER_SUMMARY: () => {
      const rows = log.topics.map(({ topicName }) => [topicName, 1, null, 0, 0, 0, 0]);
      return { header: {}, body: Buffer.from(JSON.stringify({ topics: rows, groups: [] })) };
    },
  });
}

function tableOf(configs: readonly TopicConfig[]): Map<string, TopicConfig> {
  return new Map(configs.map((config) => [config.topicName, config]));
}
