/**
 * The topologies that RocketMQ ships in its `conf/`, as files with the same keys and values. Only
 * addresses and folders differ: each machine is a loopback address and a home folder.
 */
type Settings = Readonly<Record<string, string | number | boolean>>;

export interface Server {
  /** RocketMQ's script, which gets the file with `-c`. Brokers also get NAMESRV_ADDR. */
  readonly script: 'mqnamesrv' | 'mqcontroller' | 'mqbroker' | 'mqbrokercontainer';
  /** The last number of its address. The first name server is on machine 1. */
  readonly machine: number;
  readonly settings: Settings;
  /** Further files in its working folder, by name. */
  readonly files?: Readonly<Record<string, Settings>>;
}

export interface Topology {
  readonly name: string;
  readonly servers: readonly Server[];
  /** The number of brokers of each group, by its name. */
  readonly groups: Readonly<Record<string, number>>;
}

export const addressOf = (machine: number): string => `127.0.173.${machine}`;
const HOST = addressOf(1);
export const NAME_SERVER = `${HOST}:9876`;

const nameServer = (settings: Settings = {}): Server => ({
  script: 'mqnamesrv',
  machine: 1,
  settings,
});

const common = { brokerClusterName: 'DefaultCluster', deleteWhen: '04', fileReservedTime: 48 };

function broker(machine: number, brokerName: string, brokerRole: string): Server {
  const brokerId = brokerRole === 'SLAVE' ? 1 : 0;
  const settings = { ...common, brokerName, brokerId, brokerRole, flushDiskType: 'ASYNC_FLUSH' };
  return { script: 'mqbroker', machine, settings };
}

function pairs(name: string, masterRole: string): Topology {
  const servers = ['broker-a', 'broker-b'].flatMap((group, index) => [
    broker(2 + 2 * index, group, masterRole),
    broker(3 + 2 * index, group, 'SLAVE'),
  ]);
  return { name, servers: [nameServer(), ...servers], groups: { 'broker-a': 2, 'broker-b': 2 } };
}

/** All servers are on one machine. */
function withControllers(
  name: string,
  ports: readonly number[],
  serversOf: (settings: Settings, index: number) => Server[],
): Topology {
  const addresses = ports.map((port) => `${HOST}:${port}`);
  const controllers = ports.flatMap((_, index) => {
    const settings = {
      controllerDLegerGroup: 'group1',
      controllerDLegerPeers: addresses.map((address, id) => `n${id}-${address}`).join(';'),
      controllerDLegerSelfId: `n${index}`,
    };
    return serversOf(settings, index);
  });
  const brokers = [30_911, 30_921].map((listenPort, index): Server => {
    const settings = {
      ...common,
      brokerName: 'broker-a',
      brokerId: -1,
      brokerRole: 'SLAVE',
      enableControllerMode: true,
      controllerAddr: addresses.join(';'),
      namesrvAddr: NAME_SERVER,
      allAckInSyncStateSet: true,
      listenPort,
      storePathRootDir: `rmqstore/node0${index}`,
      storePathCommitLog: `rmqstore/node0${index}/commitlog`,
    };
    return { script: 'mqbroker', machine: 1, settings };
  });
  return { name, servers: [...controllers, ...brokers], groups: { 'broker-a': 2 } };
}

const alone = (settings: Settings, index: number): Server[] => [
  ...(index === 0 ? [nameServer()] : []),
  { script: 'mqcontroller', machine: 1, settings },
];

function container(machine: number, masterName: string): Server {
  const fileOf = (brokerName: string, listenPort: number): Settings => ({
    brokerClusterName: 'DefaultCluster',
    brokerName,
    brokerId: brokerName === masterName ? 0 : 1,
    brokerRole: brokerName === masterName ? 'SYNC_MASTER' : 'SLAVE',
    flushDiskType: 'ASYNC_FLUSH',
    storePathRootDir: `${brokerName}/store`,
    storePathCommitLog: `${brokerName}/store/commitlog`,
    listenPort,
    haListenPort: listenPort + 1,
    totalReplicas: 2,
    inSyncReplicas: 2,
    minInSyncReplicas: 1,
    enableAutoInSyncReplicas: true,
    slaveReadEnable: true,
    brokerHeartbeatInterval: 1000,
    brokerNotActiveTimeoutMillis: 5000,
    sendHeartbeatTimeoutMillis: 1000,
    enableSlaveActingMaster: true,
  });
  const settings = {
    listenPort: 10_811,
    namesrvAddr: NAME_SERVER,
    fetchNamesrvAddrByAddressServer: false,
    brokerConfigPaths: 'a.conf:b.conf',
  };
  const files = { 'a.conf': fileOf('broker-a', 10_911), 'b.conf': fileOf('broker-b', 20_911) };
  return { script: 'mqbrokercontainer', machine, settings, files };
}

function dledgerBroker(index: number): Server {
  const settings = {
    brokerClusterName: 'RaftCluster',
    brokerName: 'RaftNode00',
    listenPort: 30_911 + 10 * index,
    namesrvAddr: NAME_SERVER,
    storePathRootDir: `rmqstore/node0${index}`,
    storePathCommitLog: `rmqstore/node0${index}/commitlog`,
    enableDLegerCommitLog: true,
    dLegerGroup: 'RaftNode00',
    dLegerPeers: [0, 1, 2].map((id) => `n${id}-${HOST}:${40_911 + id}`).join(';'),
    dLegerSelfId: `n${index}`,
    sendMessageThreadPoolNums: 16,
  };
  return { script: 'mqbroker', machine: 1, settings };
}

const THREE = [9878, 9868, 9858];

export const topologies: readonly Topology[] = [
  {
    name: '2m-noslave',
    servers: [
      nameServer(),
      ...['broker-a', 'broker-b', 'broker-trace'].map((name, index) =>
        broker(2 + index, name, 'ASYNC_MASTER'),
      ),
    ],
    groups: { 'broker-a': 1, 'broker-b': 1, 'broker-trace': 1 },
  },
  pairs('2m-2s-async', 'ASYNC_MASTER'),
  pairs('2m-2s-sync', 'SYNC_MASTER'),
  {
    name: 'dledger',
    servers: [nameServer(), ...[0, 1, 2].map(dledgerBroker)],
    groups: { RaftNode00: 3 },
  },
  withControllers('controller/quick-start', [9878], (settings) => [
    nameServer({ enableControllerInNamesrv: true, ...settings }),
  ]),
  withControllers('controller/controller-standalone', [9878], alone),
  withControllers('controller/cluster-3n-independent', THREE, alone),
  withControllers('controller/cluster-3n-namesrv-plugin', THREE, (settings, index) => [
    nameServer({ listenPort: 9876 + 10 * index, enableControllerInNamesrv: true, ...settings }),
  ]),
  {
    name: 'container/2container-2m-2s',
    servers: [
      nameServer({ supportActingMaster: true }),
      container(2, 'broker-a'),
      container(3, 'broker-b'),
    ],
    groups: { 'broker-a': 2, 'broker-b': 2 },
  },
];
