/** The keys of RocketMQ's `rmq-proxy.json` that are not options here. */
import type { Elsewhere } from '../schema.ts';
import { atDefault, keyList, tlsElsewhere } from './lists.ts';

const refused = tlsElsewhere;

const unsupported = {
  ...atDefault('messages are delivered at their exact time', { useDelayLevel: 'false' }),
  ...atDefault('the remoting port always serves gRPC too', {
    enableRemotingLocalProxyGrpc: 'true',
  }),
  ...atDefault('answers carry the setting of the broker', {
    regionId: undefined,
    traceOn: 'false',
  }),
};

const ignored = keyList(`
  aclCacheExpiredSecond aclCacheExpiredSeconds aclCacheMaxNum aclCacheRefreshSecond
  aclCacheRefreshSeconds authConfigPath authenticationMetadataProvider authenticationProvider
  authenticationStrategy authorizationMetadataProvider authorizationProvider
  authorizationStrategy channelExpiredInSeconds clusterName configName
  consumerProcessorThreadPoolNums consumerProcessorThreadPoolQueueCapacity contextExpiredInSeconds
  delayLevelTable detectInterval detectTimeout enableGrpcEpoll enablePrintJstack grpcBossLoopNum
  grpcClientManagerThreadPoolNums grpcClientManagerThreadQueueCapacity grpcConsumerThreadPoolNums
  grpcConsumerThreadQueueCapacity grpcProducerThreadPoolNums grpcProxyRelayRequestTimeoutInSeconds
  grpcRouteThreadPoolNums grpcRouteThreadQueueCapacity grpcThreadPoolNums
  grpcThreadPoolQueueCapacity grpcTransactionThreadPoolNums grpcTransactionThreadQueueCapacity
  grpcWorkerLoopNum heartbeatSyncerThreadPoolNums heartbeatSyncerThreadPoolQueueCapacity
  heartbeatSyncerTopicClusterName heartbeatSyncerTopicName
  localProxyConnectTimeoutMs lockTimeoutMsInHandleGroup
  longPollingReserveTimeInMillis maxRenewRetryTimes messageDelayLevel metadataThreadPoolNums
  metadataThreadPoolQueueCapacity metricLoggingExporterIntervalInMills
  migrateAuthFromV1Enabled namesrvDomainSubgroup printJstackInMillis
  printThreadPoolStatusInMillis producerProcessorThreadPoolNums
  producerProcessorThreadPoolQueueCapacity remotingDefaultThreadPoolNums
  remotingDefaultThreadPoolQueueCapacity remotingHeartbeatThreadPoolNums
  remotingHeartbeatThreadPoolQueueCapacity remotingPullMessageThreadPoolNums
  remotingPullThreadPoolQueueCapacity remotingSendMessageThreadPoolNums
  remotingSendThreadPoolQueueCapacity remotingTopicRouteThreadPoolNums
  remotingTopicRouteThreadPoolQueueCapacity remotingUpdateOffsetThreadPoolNums
  remotingUpdateOffsetThreadPoolQueueCapacity remotingWaitTimeMillsInDefaultQueue
  remotingWaitTimeMillsInHeartbeatQueue remotingWaitTimeMillsInPullQueue
  remotingWaitTimeMillsInSendQueue remotingWaitTimeMillsInTopicRouteQueue
  remotingWaitTimeMillsInUpdateOffsetQueue renewMaxThreadPoolNums renewThreadPoolNums
  renewThreadPoolQueueCapacity rocketmqMQClientNum sendLatencyEnable startDetectorEnable
  statefulAuthenticationCacheExpiredSecond statefulAuthenticationCacheMaxNum
  statefulAuthorizationCacheExpiredSecond statefulAuthorizationCacheMaxNum
  subscriptionGroupConfigCacheExpiredSeconds subscriptionGroupConfigCacheMaxNum
  tlsCertWatchIntervalMs topicConfigCacheExpiredSeconds topicConfigCacheMaxNum
  topicConfigCacheRefreshSeconds topicRouteServiceCacheExpiredSeconds topicRouteServiceCacheMaxNum
  topicRouteServiceThreadPoolNums topicRouteServiceThreadPoolQueueCapacity
  transactionDataExpireMillis transactionDataExpireScanPeriodMillis transactionDataMaxNum
  transactionDataMaxWaitClearMillis transactionHeartbeatBatchNum transactionHeartbeatPeriodSecond
  transactionHeartbeatThreadPoolNums transactionHeartbeatThreadPoolQueueCapacity
  userCacheExpiredSecond userCacheExpiredSeconds userCacheMaxNum userCacheRefreshSecond
  userCacheRefreshSeconds
  grpcMaxConcurrentCallsPerConnection grpcServerPermitKeepAliveTimeMillis
  grpcServerPermitKeepAliveWithoutCalls maxLiteRenewNumPerChannel maxLiteTopicSize
  maxSyncLiteSubscriptionRate returnHandleGroupThreadPoolNums
`);

export const proxyElsewhere: Elsewhere = { ignored, refused, unsupported };
