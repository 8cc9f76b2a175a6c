/** Every option of a name server. It accepts RocketMQ's `namesrv.conf` unchanged. */
import {
  accessOptions,
  type ConfigOf,
  checkAccess,
  checkServerUser,
  checkTls,
  everyRole,
  flag,
  integer,
  nameServerElsewhere,
  path,
  port,
  type Schema,
  text,
  tlsOptions,
} from '../runtime/config/mod.ts';
import { externalAddresses } from './external-addresses.ts';

const DAY_MS = 86_400_000;

const network = {
  listenPort: port({
    fallback: 9876,
    doc: 'Port of the remoting protocol; 0 takes any free one.',
  }),
  externalListenPort: port({
    fallback: 0,
    doc: 'A second port, for clients that cannot reach the addresses of the brokers. It serves only routes and lists, with the addresses of `externalBrokerAddresses`. 0: none. An option of Gantry.',
  }),
  externalBrokerAddresses: externalAddresses(
    'For clients of `externalListenPort`, the address that leads to the master of each broker group. They do not see other groups. An option of Gantry.',
  ),
  serverChannelMaxIdleTimeSeconds: integer({
    fallback: 120,
    min: 0,
    max: 86_400,
    doc: 'Seconds without input and output after which a connection is closed; 0: never.',
  }),
};

const files = {
  kvConfigPath: path({
    fallback: {
      says: '`~/namesrv/kvConfig.json`',
      of: ({ host }) => `${host.homeFolder}/namesrv/kvConfig.json`,
    },
    doc: 'The file that keeps what PUT_KV_CONFIG stores.',
  }),
};

const liveness = {
  scanNotActiveBrokerInterval: integer({
    java: 'long',
    fallback: 5000,
    min: 10,
    max: DAY_MS,
    doc: 'Milliseconds between two checks for brokers that have gone silent.',
  }),
  unRegisterBrokerQueueCapacity: integer({
    fallback: 3000,
    min: 1,
    max: 1_000_000,
    doc: 'Unregistrations that may wait for the end of a turn; more are refused.',
  }),
  notifyMinBrokerIdChanged: flag({
    fallback: false,
    live: true,
    doc: 'Tell the members of a broker group when its least id changes.',
  }),
  supportActingMaster: flag({
    fallback: false,
    live: true,
    doc: 'Show a slave as master where a group allows it and has none: reads go on.',
  }),
};

const answers = {
  enableAllTopicList: flag({
    fallback: true,
    live: true,
    doc: 'Answer the list of all topics.',
  }),
  enableTopicList: flag({
    fallback: true,
    live: true,
    doc: 'Answer the lists of topics by cluster and by unit.',
  }),
  orderMessageEnable: flag({
    fallback: false,
    live: true,
    doc: 'Add the order configuration of the key-value table to routes.',
  }),
  returnOrderTopicConfigToBroker: flag({
    fallback: true,
    live: true,
    doc: 'Tell registering brokers which topics are ordered.',
  }),
  needWaitForService: flag({
    fallback: false,
    live: true,
    doc: 'Refuse routes for `waitSecondsForService` after the start.',
  }),
  waitSecondsForService: integer({
    fallback: 45,
    min: 0,
    max: 3600,
    live: true,
    doc: 'Seconds that `needWaitForService` waits, so that all brokers have registered.',
  }),
  deleteTopicWithBrokerRegistration: flag({
    fallback: false,
    live: true,
    doc: "Remove a broker's topics that its registration lacks, unless that is a part of a large table.",
  }),
  configBlackList: text({
    fallback: 'configBlackList;configStorePath;kvConfigPath',
    doc: 'Keys that UPDATE_NAMESRV_CONFIG may not change, separated by ";".',
  }),
};

const nameServerOptions = {
  enableControllerInNamesrv: flag({
    fallback: false,
    doc: 'Also run a controller in this process. It takes its options from the same file.',
  }),
  ...network,
  ...files,
  ...liveness,
  ...answers,
  ...tlsOptions,
  ...accessOptions,
  ...everyRole,
} as const;

export type NameServerConfig = ConfigOf<typeof nameServerOptions>;

export const nameServerSchema: Schema<typeof nameServerOptions> = {
  role: 'nameserver',
  isRoleOfRocketmq: true,
  options: nameServerOptions,
  elsewhere: nameServerElsewhere,
  check: (config) => [
    ...checkTls(config),
    ...checkAccess(config),
    ...checkServerUser(config, 'no broker could register'),
    ...checkPorts(config),
  ],
};

function checkPorts({ listenPort, externalListenPort }: NameServerConfig): string[] {
  if (externalListenPort === 0 || externalListenPort !== listenPort) return [];
  return [`externalListenPort is ${listenPort}: expected another port than listenPort`];
}
