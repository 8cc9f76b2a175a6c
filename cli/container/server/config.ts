/** Every option of a broker container. It accepts RocketMQ's `broker-container.conf` unchanged. */
import {
  accessOptions,
  type ConfigOf,
  checkAccess,
  checkTls,
  containerElsewhere,
  everyRole,
  flag,
  integer,
  nameServerOptions,
  port,
  type Schema,
  text,
  tlsOptions,
} from '../../../runtime/config/mod.ts';

/** The options that brokers inherit from their container. */
const ofBrokers = {
  ...nameServerOptions,
  enableRemoteEscape: flag({
    fallback: true,
    doc: 'For the brokers whose own files do not say: whether a slave that acts as master passes due messages on to other broker groups. It needs this also for a master in the same container.',
  }),
  ...tlsOptions,
  ...accessOptions,
} as const;

export const INHERITED_KEYS: readonly string[] = [
  ...Object.keys(ofBrokers),
  'bindAddress',
  'metricsLabel',
];

/** Options that brokers always inherit, because the container's default differs from a broker's. */
export const OWN_DEFAULTS: readonly string[] = ['enableRemoteEscape'];

const containerOptions = {
  listenPort: port({
    fallback: 10_811,
    doc: 'Port for `mqadmin addBroker` and `removeBroker`; 0 takes any free one. Each broker has its own ports.',
  }),
  brokerConfigPaths: text({
    fallback: '',
    doc: 'The `broker.conf` of each broker that starts with the container, separated by `:`.',
  }),
  serverChannelMaxIdleTimeSeconds: integer({
    fallback: 120,
    min: 0,
    max: 86_400,
    doc: 'Seconds without input and output after which a connection to `listenPort` is closed; 0: never.',
  }),
  configBlackList: text({
    fallback: 'configBlackList;brokerConfigPaths',
    doc: 'Options that cannot be changed by request, separated by `;`.',
  }),
  ...ofBrokers,
  ...everyRole,
} as const;

export type ContainerConfig = ConfigOf<typeof containerOptions>;

export const containerSchema: Schema<typeof containerOptions> = {
  role: 'container',
  isRoleOfRocketmq: true,
  options: containerOptions,
  elsewhere: containerElsewhere,
  variables: { NAMESRV_ADDR: 'namesrvAddr' },
  check: (config) => [...checkTls(config), ...checkAccess(config)],
};

export function brokerFilesOf({ brokerConfigPaths }: ContainerConfig): string[] {
  return brokerConfigPaths
    .split(':')
    .map((path) => path.trim())
    .filter((path) => path !== '');
}

/**
 * The keys among `given` that have no effect in a broker, because the container serves health checks
 * and `/metrics` for all its brokers. Each broker still exports to an OpenTelemetry collector by
 * itself.
 */
export function keysWithoutEffect(
  { metricsExporterType }: { readonly metricsExporterType: string },
  given: Iterable<string>,
): string[] {
  return [...given].filter((key) =>
    key === 'metricsExporterType'
      ? metricsExporterType === 'PROM'
      : /^(?:management|metricsPromExporter)/.test(key),
  );
}
