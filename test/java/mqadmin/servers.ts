/** Commands about name servers, brokers and what they store. */
import { CLIENT_VERSION, type Row } from './row.ts';

const LISTED = 'V5_3_3 _ _ _ _ _ _ 0.';

export const serverCommands: readonly Row[] = [
  {
    command: 'clusterList',
    shows: [
      `DefaultCluster broker-a 0 {master} ${LISTED}`,
      'DefaultCluster broker-a 1 {slave} V5_3_3',
      `DefaultCluster broker-b 0 {other} ${LISTED}`,
    ],
  },
  { command: 'clusterList -m -c DefaultCluster', shows: ['DefaultCluster broker-b 0 0 _ _'] },
  {
    command: 'brokerStatus -b {master}',
    shows: ['brokerVersionDesc : V5_3_3', 'commitLogMinOffset : 0'],
  },
  {
    command: 'brokerStatus -c DefaultCluster',
    shows: [
      '{other} brokerActive : true',
      '{slave} brokerActive : false',
      '_18 : 0,1',
      'CongestNum : 1',
    ],
    unlikeJava: 'Java names a delay level only after its first message was delivered',
  },
  {
    command: 'getBrokerConfig -b {master}',
    shows: ['============{master}============', 'brokerName = broker-a', 'listenPort = 10911'],
  },
  {
    command: 'updateBrokerConfig -c DefaultCluster -a true -k transactionCheckMax -v 14',
    shows: ['update broker config success, {slave}', 'update broker config success, {other}'],
  },
  { command: 'getBrokerConfig -b {other}', shows: ['transactionCheckMax = 14'] },
  { command: 'cleanExpiredCQ -b {master}', shows: ['success'] },
  { command: 'cleanUnusedTopic -c DefaultCluster', shows: ['success'] },
  { command: 'deleteExpiredCommitLog -b {master}', shows: ['success'] },
  {
    command: 'haStatus -b {master}',
    shows: ['#MasterAddr {master}', '#SlaveNum 1', '#InSyncSlaveNum 1', '0 _ OK'],
  },
  { command: 'haStatus -b {slave}', shows: ['#MasterAddr _', '#CommitLogMaxOffset _'] },
  {
    command: 'resetMasterFlushOffset -b {slave} -o 0',
    shows: ['reset master flush offset to 0 success'],
  },
  {
    command: 'getColdDataFlowCtrInfo -b {master}',
    shows: ['"configTable":{}', '"cgColdReadThreshold":3145728', '"runtimeTable":{}'],
  },
  {
    command: 'updateColdDataFlowCtrGroupConfig -b {master} -g readers -v 1048576',
    shows: ['updateColdDataFlowCtrGroupConfig success, {master}'],
  },
  { command: 'getColdDataFlowCtrInfo -c DefaultCluster', shows: ['"readers":1048576'] },
  {
    command: 'removeColdDataFlowCtrGroupConfig -b {master} -g readers',
    shows: ['remove broker cold read threshold success, {master}'],
  },
  { command: 'getColdDataFlowCtrInfo -b {master}', shows: ['"configTable":{}'] },
  {
    command: 'setCommitLogReadAheadMode -b {master} -m 1',
    shows: ['set commitlog readahead mode success, mode: 1'],
  },
  { command: 'getBrokerConfig -b {master}', shows: ['dataReadAheadEnable = false'] },
  {
    command: 'setCommitLogReadAheadMode -c DefaultCluster -m 0',
    shows: ['set commitlog readahead mode success, mode: 0'],
  },
  {
    command: 'checkRocksdbCqWriteProgress -c DefaultCluster -n {names}',
    shows: ['broker-a check error', 'RocksDB'],
    unlikeJava:
      'Java says that it checks, and finds only in its log that there is nothing to check',
  },
  {
    // With -b it forgets the name servers, and the client looks for others on the internet.
    command: 'rocksDBConfigToJson -n {names} -c DefaultCluster -t topics',
    shows: ['call all brokers in cluster to export to json file', 'broker export done.'],
  },
  {
    command: 'exportMetadata -c DefaultCluster -f {folder}',
    shows: ['export {folder}/metadata.json success'],
    writes: ['metadata.json', '"Orders"'],
  },
  {
    command: 'exportMetadata -b {master} -t -s -f {folder}',
    shows: ['export {folder}/topic.json success'],
    writes: ['topic.json', '"%RETRY%readers"'],
  },
  {
    command: 'exportConfigs -c DefaultCluster -f {folder}',
    shows: ['export {folder}/configs.json success'],
    writes: ['configs.json', '"broker-b"'],
  },
  {
    command: 'exportMetrics -c DefaultCluster -f {folder}',
    shows: ['export {folder}/metrics.json success'],
    writes: ['metrics.json', `"JAVA%${CLIENT_VERSION}"`],
  },
  {
    command: 'updateKvConfig -s NS -k K -v V',
    shows: ['create or update kv config to namespace success.'],
  },
  { command: 'switchTimerEngine -b {master} -e F', shows: ['success'], isNewer: true },
  {
    command: 'switchTimerEngine -b {master} -e R',
    shows: ['timers are in files, without RocksDB'],
    isNewer: true,
    unlikeJava: 'Java names the option that turns RocksDB on',
  },
  { command: 'deleteKvConfig -s NS -k K', shows: ['delete kv config from namespace success.'] },
  { command: 'getNamesrvConfig', shows: ['============{names}============', 'listenPort = 9876'] },
  {
    command: 'updateNamesrvConfig -k orderMessageEnable -v true',
    shows: ['update name server config success!', 'orderMessageEnable : true'],
  },
  {
    command: 'wipeWritePerm -b broker-b',
    shows: ['wipe write perm of broker[broker-b] in name server[{names}] OK, _'],
  },
  { command: 'topicRoute -t Orders -l', shows: ['broker-b {0={other}} 2 2 4'] },
  {
    command: 'addWritePerm -b broker-b',
    shows: ['add write perm of broker[broker-b] in name server[{names}] OK, _'],
  },
  { command: 'topicRoute -t Orders -l', shows: ['broker-b {0={other}} 2 2 6'] },
];
