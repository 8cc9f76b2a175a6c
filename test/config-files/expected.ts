/**
 * The expected result of each file here: options that are set, and keys reported as without effect.
 */
export interface Expected {
  readonly options: Readonly<Record<string, unknown>>;
  readonly named: readonly string[];
}

export const expected: Readonly<Record<string, Expected>> = {
  'guide.broker.conf': {
    options: {
      brokerClusterName: 'shop-cluster',
      brokerName: 'shop-broker-1',
      namesrvAddr: [
        { host: 'mq-names-1', port: 9876 },
        { host: 'mq-names-2', port: 9876 },
      ],
      fileReservedTime: 120,
      diskMaxUsedSpaceRatio: 95,
      storePathCommitLog: '/data/mq/store/commitlog',
      // The older spelling has no effect, as in RocketMQ 5.
      mappedFileSizeConsumeQueue: 6_000_000,
      maxMessageSize: 65_536,
      flushDiskType: 'SYNC_FLUSH',
    },
    named: [
      'mapedFileSizeCommitLog',
      'storePathConsumerQueue',
      'abortFile',
      'checkTransactionMessageEnable',
      'diskMaxUsedSpaceRatio is "98"',
    ],
  },
  'container.broker.conf': {
    options: {
      enablePropertyFilter: true,
      brokerName: 'node1.example.com',
      brokerIP1: '192.168.10.4',
      registerNameServerPeriod: 10_000,
      slaveReadEnable: true,
    },
    named: [
      'container.broker.conf:8',
      'registerNameServerPeriod is "5000"',
      'autoTraceBrokerEnable',
    ],
  },
  'syntax.broker.conf': {
    options: {
      brokerName: 'syntax',
      listenPort: 20_911,
      namesrvAddr: [
        { host: '10.0.0.1', port: 9876 },
        { host: '10.0.0.2', port: 9876 },
      ],
      storePathRootDir: '/data/café',
      autoCreateTopicEnable: false,
      fileReservedTime: 24,
      regionId: 'a=b',
    },
    named: [],
  },
  'quickstart.nameserver.conf': {
    options: { listenPort: 9876, enableControllerInNamesrv: true },
    named: ['controllerDLegerPeers', 'rocketmqHome'],
  },
};
