/**
 * Builds the broker set for a RocketMQ broker group. Only numbers, flags, choices and a few known texts
 * are copied into `config`, so that no password and no path of the old machines ends up there.
 */
import { type BrokerConfig, brokerSchema } from '../../../broker/mod.ts';
import { reservedBrokerKeys } from '../../../manifest/mod.ts';
import {
  accessOptions,
  everyRole,
  nameServerOptions,
  type Options,
  tlsOptions,
} from '../../../runtime/config/mod.ts';
import type { BrokerGroup } from './report.ts';
import type { SurveyedBroker } from './survey.ts';

const TYPES = ['integer', 'number', 'bytes', 'flag', 'choice'];
const TEXTS = [
  'deleteWhen',
  'messageDelayLevel',
  'msgTraceTopicName',
  'regionId',
  'metricsGrpcExporterTarget',
  'tracingTarget',
];
/** Options that are not copied into `config`, because other fields or the operator set them. */
const DECIDED = [reservedBrokerKeys, accessOptions, tlsOptions, everyRole, nameServerOptions];
const OF_OTHER_MODES = /^aclEnable$|DLeger|ActingMaster|RemoteEscape|PreOnline|Port$/i;
const RETENTION_HOURS_MAX = 87_600;

export function brokerSetOf({ master, replicas }: BrokerGroup): Record<string, unknown> {
  const { config } = master;
  return {
    ...replicationOf(config, replicas),
    flush: config.flushDiskType === 'SYNC_FLUSH' ? 'Sync' : 'Async',
    retentionHours: Math.min(Math.max(config.fileReservedTime, 1), RETENTION_HOURS_MAX),
    ...watermarksOf(config),
    ...master.placement,
    config: {
      ...configOf(master),
      // In a RocketMQCluster it is off unless it is written.
      ...(config.autoCreateTopicEnable && { autoCreateTopicEnable: 'true' }),
      // `PROM` is not copied, because pods have their own port for Prometheus.
      ...(config.metricsExporterType === 'OTLP_GRPC' && { metricsExporterType: 'OTLP_GRPC' }),
    },
  };
}

function replicationOf(config: BrokerConfig, replicas: number) {
  if (config.enableDLegerCommitLog) return { election: 'DLedger', replicas: replicas > 3 ? 5 : 3 };
  if (replicas === 1) return { replicas };
  const waits = config.enableControllerMode
    ? config.allAckInSyncStateSet || config.inSyncReplicas > 1
    : config.brokerRole === 'SYNC_MASTER';
  return { replicas, durability: waits ? 'Quorum' : 'Async' };
}

/** Copies the disk watermarks only if they are in rising order, which RocketMQ does not require. */
function watermarksOf(config: BrokerConfig) {
  const cleanAt = config.diskMaxUsedSpaceRatio;
  const forceCleanAt = config.diskSpaceCleanForciblyRatio;
  const rejectAt = config.diskSpaceWarningLevelRatio;
  const isRising = cleanAt < forceCleanAt && forceCleanAt < rejectAt;
  return isRising && { diskWatermarks: { cleanAt, forceCleanAt, rejectAt } };
}

function configOf({ config, settings }: SurveyedBroker): Record<string, string> {
  const options: Options = brokerSchema.options;
  const values: Readonly<Record<string, unknown>> = config;
  const kept = Object.entries(options).filter(
    ([key, { type, fallback }]) =>
      settings.has(key) &&
      values[key] !== fallback &&
      (TYPES.includes(type) || TEXTS.includes(key)) &&
      !OF_OTHER_MODES.test(key) &&
      !DECIDED.some((table) => key in table),
  );
  return Object.fromEntries(kept.map(([key, option]) => [key, option.print(values[key])]));
}
