/**
 * Keys of RocketMQ's `broker.conf` that are not options here but change what a client or an operator
 * sees. When a key becomes an option, remove it from these lists.
 *
 * Refused: the broker does not start, because it would break what the file promises, such as who may
 * connect, how many copies exist, or which messages can be read. Unsupported: the log names the key,
 * and the broker starts.
 */
import type { Elsewhere } from '../schema.ts';
import { everyKey, guideKeys } from './every-key.ts';
import { atDefault, tlsElsewhere } from './lists.ts';

const refused = {
  ...tlsElsewhere,
  ...atDefault('the store is made of files, without RocksDB', {
    configManagerVersion: 'v1',
    storeType: 'default',
  }),
  ...atDefault('with it RocketMQ cuts off what this version has written', {
    duplicationEnable: 'false',
  }),
  ...atDefault('checksums are verified where records have them, and the others stay valid', {
    forceVerifyPropCRC: 'false',
  }),
};

const unsupported = {
  ...atDefault(
    'it secures nothing, and the broker is open to anybody unless authenticationEnabled is true',
    { enableAcl: 'false' },
  ),
  ...atDefault(
    'a broker does not read plain_acl.yml: take it over with `gantry admin user import`',
    {
      migrateAuthFromV1Enabled: 'false',
    },
  ),
  ...atDefault('every replica can be elected', {
    asyncLearner: 'false',
  }),
  ...atDefault('controllers are given by controllerAddr', {
    fetchControllerAddrByDnsLookup: 'false',
  }),
  ...atDefault('RocketMQ 5 reads mappedFileSizeCommitLog in its place', {
    mapedFileSizeCommitLog: undefined,
  }),
  ...atDefault('RocketMQ 5 reads mappedFileSizeConsumeQueue in its place', {
    mapedFileSizeConsumeQueue: undefined,
  }),
  ...atDefault('`gantry container` runs brokers in a container', {
    isBrokerContainer: 'false',
    isInBrokerContainer: 'false',
  }),
  ...atDefault('the store is made of files, without RocksDB', {
    indexFileReadEnable: 'true',
    indexFileWriteEnable: 'true',
    indexRocksDBEnable: 'false',
    timerRocksDBEnable: 'false',
    transRocksDBEnable: 'false',
    popConsumerKVServiceEnable: 'false',
    popConsumerKVServiceInit: 'false',
    rocksdbCQDoubleWriteEnable: 'false',
  }),
  ...atDefault(
    'there are no store plug-ins; `gantry migrate tiered-store` converts the tiered one',
    {
      messageStorePlugIn: '',
    },
  ),
  ...atDefault('each broker watches the whole disk', {
    replicasPerDiskPartition: '1',
  }),
  ...atDefault('timed messages cannot be paused', {
    timerStopDequeue: 'false',
    timerStopEnqueue: 'false',
  }),
  ...atDefault('a message is copied to its retry topic until that succeeds', {
    popReviveMaxAttemptTimes: '16',
  }),
  ...atDefault('connections are made directly', {
    socksProxyConfig: '{}',
  }),
  ...atDefault('the record format follows from the length of the topic', {
    autoMessageVersionOnTopicLen: 'true',
  }),
  ...atDefault('only what is confirmed can be read', {
    readUnCommitted: 'false',
  }),
  ...atDefault('a broker stays until it is stopped', {
    disappearTimeAfterStart: '-1',
  }),
  ...atDefault('this cannot be turned off or changed yet', {
    clearRetryTopicWhenDeleteTopic: 'true',
    maxTopicLength: '127',
    realTimeNotifyConsumerChange: 'true',
    useServerSideResetOffset: 'true',
  }),
  ...atDefault('this cannot be turned on yet', {
    disableConsumeIfConsumerReadSlowly: 'false',
    enableCleanExpiredOffset: 'false',
    enableConsumeQueueExt: 'false',
    enableMixedMessageType: 'false',
    rejectPullConsumerEnable: 'false',
  }),
};

export const brokerElsewhere: Elsewhere = {
  ignored: [...everyKey, ...guideKeys],
  refused,
  unsupported,
};
