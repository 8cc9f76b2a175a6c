/** Every option of a proxy, with RocketMQ's names and units, so that an `rmq-proxy.json` works. */

import { LITE_TOPIC_BYTES_MAX } from '../protocol/mod.ts';
import {
  accessOptions,
  addresses,
  addressServer,
  bytes,
  type ConfigOf,
  checkAccess,
  checkOldAcl,
  checkTls,
  type DefaultInputs,
  everyRole,
  flag,
  host,
  integer,
  metricExportOptions,
  oldAclOption,
  oneOf,
  port,
  proxyElsewhere,
  requiresClientCertificates,
  type Schema,
  shareOptions,
  text,
  tlsOptions,
  tokenOptions,
  tracingOptions,
} from '../runtime/config/mod.ts';

const MIB = 1024 * 1024;
const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;

function millis(fallback: number, doc: string, min = 0) {
  return integer({ java: 'long', fallback, min, max: YEAR_MS, doc });
}

function count(fallback: number, doc: string, min = 1) {
  return integer({ fallback, min, max: 1_000_000, doc });
}

function sameAs(option: string) {
  return { says: `\`${option}\``, of: (known: DefaultInputs) => known.text(option) };
}

const identity = {
  namesrvAddr: addresses({
    fallback: { says: 'the environment variable NAMESRV_ADDR', of: () => [] },
    doc: 'The name servers. The proxy serves all brokers that they know. `namesrvDomain` takes their place.',
  }),
  namesrvDomain: addressServer.domain,
  namesrvDomainSubgroup: addressServer.subgroup,
  rocketMQClusterName: text({ fallback: 'DefaultCluster', doc: 'Name of the cluster.' }),
  proxyClusterName: text({
    fallback: sameAs('rocketMQClusterName'),
    doc: 'The label `cluster` of all metrics.',
  }),
  proxyName: text({
    fallback: { says: 'the name of the machine', of: (known) => known.host.name },
    doc: 'The label `node_id` of all metrics.',
  }),
  proxyMode: text({
    fallback: 'CLUSTER',
    pattern: /^(?:CLUSTER|LOCAL|cluster|local)$/,
    expected: 'CLUSTER or LOCAL',
    doc: '`LOCAL` runs a broker in the same process, like `gantry broker --enable-proxy`.',
  }),
  brokerConfigPath: text({ fallback: '', doc: 'The `broker.conf` of the broker in local mode.' }),
};

const network = {
  grpcServerPort: port({ fallback: 8081, doc: 'Port of gRPC; 0 takes any free one.' }),
  remotingListenPort: port({
    fallback: 8080,
    doc: 'Port of the remoting protocol; it serves gRPC too. 0 takes any free one.',
  }),
  httpEnabled: flag({
    fallback: false,
    doc: 'Serves the HTTP interface on both ports, for the users and rules that gRPC has.',
  }),
  useEndpointPortFromRequest: flag({
    fallback: true,
    doc: 'Routes for gRPC clients name the port that the client has dialled, so that port mappings work. With `false`, the default of RocketMQ, they name `grpcServerPort`.',
  }),
  localServeAddr: host({ fallback: '', doc: 'The default of `remotingAccessAddr`.' }),
  remotingAccessAddr: host({
    fallback: sameAs('localServeAddr'),
    doc: 'The host in routes for remoting clients; empty: the address at which the request arrived.',
  }),
  remotingAccessPort: port({
    fallback: 0,
    doc: 'The port in routes for remoting clients; 0: `remotingListenPort`.',
  }),
  grpcMaxInboundMessageSize: bytes({
    fallback: 130 * MIB,
    min: 1024,
    max: 1024 * MIB,
    doc: 'The largest gRPC request. A proxy takes at most a sixteenth of its memory, or 32 MiB if that is more.',
  }),
  grpcClientIdleTimeMills: millis(
    120_000,
    'A connection that is idle for so long is closed.',
    1000,
  ),
  grpcSignatureMaxAgeSeconds: count(
    900,
    'How far the time in the signature of a gRPC call may be from that of the proxy, apart from its time zone. 0: signatures never get old.',
    0,
  ),
  grpcClientUtcOffsets: text({
    fallback: '',
    pattern: /^(?:[+-](?:0\d|1[0-4]):[0-5]\d(?:,\s*|$))*$/,
    expected: 'offsets such as +00:00,+08:00',
    doc: 'The time zones of gRPC clients, most of which sign their local time. Empty: all zones, so that a signature counts for up to 26 hours longer.',
  }),
  grpcShutdownTimeSeconds: count(30, 'How long a stopping proxy waits for open calls.', 0),
  channelExpiredTimeout: millis(
    120_000,
    'A gRPC client that is silent for so long is forgotten.',
    1000,
  ),
  topicRouteServiceCacheRefreshSeconds: count(
    20,
    'Age at which the route and the message type of a topic are read again. After a failed call to a broker they are read at once.',
  ),
  subscriptionGroupConfigCacheRefreshSeconds: count(
    20,
    'Age at which the settings of a consumer group are read again.',
  ),
  accessLog: oneOf(['off', 'errors', 'all'], {
    fallback: 'errors',
    doc: 'Which calls are written to the log. With `errors`, at most ten a second.',
  }),
};

const sending = {
  maxMessageSize: bytes({
    fallback: 4 * MIB,
    min: 0,
    max: 15 * MIB,
    doc: 'The largest body of a message; 0: only the limit of the broker applies.',
  }),
  enableMessageBodyEmptyCheck: flag({ fallback: true, doc: 'Refuse messages without a body.' }),
  maxUserPropertySize: count(
    16_384,
    'The most bytes in the properties, tag and keys of a message.',
  ),
  userPropertyMaxNum: count(128, 'The most properties of a message.'),
  maxMessageGroupSize: count(64, 'A message group must have fewer bytes; 0: no limit.', 0),
  maxLiteTopicSize: integer({
    fallback: 64,
    min: 1,
    max: LITE_TOPIC_BYTES_MAX,
    doc: 'The most characters in the name of a lite topic.',
  }),
  maxDelayTimeMills: millis(
    24 * HOUR_MS,
    'The longest delay; 0: only the limit of the broker applies.',
  ),
  maxTransactionRecoverySecond: count(
    3600,
    'The longest time that a producer may ask for before its transaction is checked; 0: no limit.',
    0,
  ),
  enableTopicMessageTypeCheck: flag({
    fallback: true,
    doc: 'Refuse messages that do not fit the attribute `message.type` of their topic.',
  }),
  grpcClientProducerMaxAttempts: count(3, 'How often producers try to send a message.'),
  grpcClientProducerBackoffInitialMillis: millis(10, 'The first pause of a throttled producer.'),
  grpcClientProducerBackoffMaxMillis: millis(1000, 'The longest pause of a throttled producer.'),
  grpcClientProducerBackoffMultiplier: count(2, 'The factor from one such pause to the next.'),
  ...shareOptions,
  grpcProducerThreadQueueCapacity: count(
    10_000,
    'Messages that may wait for brokers. More are refused with TOO_MANY_REQUESTS.',
  ),
};

const receiving = {
  grpcClientConsumerMinLongPollingTimeoutMillis: millis(
    5000,
    'The shortest wait for messages, unless the deadline of the call is earlier.',
  ),
  grpcClientConsumerMaxLongPollingTimeoutMillis: millis(20_000, 'The longest wait for messages.'),
  grpcClientConsumerLongPollingBatchSize: integer({
    fallback: 32,
    min: 1,
    max: 32,
    doc: 'How many messages push consumers ask for at a time.',
  }),
  minInvisibleTimeMillsForRecv: millis(10_000, 'The shortest invisible time of a receive.'),
  maxInvisibleTimeMills: millis(12 * HOUR_MS, 'The longest invisible time; 0: no limit.'),
  defaultInvisibleTimeMills: millis(
    60_000,
    'The invisible time for push consumers, and of each renewal.',
    1000,
  ),
  enableProxyAutoRenew: flag({
    fallback: true,
    doc: 'Keep messages invisible while a push consumer works on them.',
  }),
  renewSchedulePeriodMillis: millis(5000, 'How often the proxy looks for messages to renew.', 10),
  renewAheadTimeMillis: millis(10_000, 'A message is renewed when less invisible time is left.'),
  renewMaxTimeMillis: millis(3 * HOUR_MS, 'How long a message is renewed at most.'),
  invisibleTimeMillisWhenClear: millis(
    1000,
    'When others get the messages of a consumer that has shut down.',
  ),
  enableBatchAck: flag({
    fallback: true,
    doc: 'Acknowledgements that arrive together go to the broker in one request. This adds no delay.',
  }),
  metricCollectorMode: oneOf(['off', 'on', 'proxy'], {
    fallback: 'off',
    doc: '`on` tells clients to send their own metrics to `metricCollectorAddress`. With `proxy` they send them to the proxy, which passes them on to `metricsGrpcExporterTarget`.',
  }),
  metricCollectorAddress: addresses({ fallback: [], doc: 'An OpenTelemetry collector.' }),
};

function unlessTestMode(option: string, usual: string) {
  return {
    says: `\`${option}\` or \`$ROCKETMQ_HOME/${usual}\`, unless \`tlsTestModeEnable\``,
    of(known: DefaultInputs) {
      if (known.text('tlsTestModeEnable') === 'true') return '';
      const { environment, workingFolder = '.' } = known.host;
      // RocketMQ's commands run in the `bin` folder of a release.
      const release = workingFolder.replace(/\/bin$/, '');
      const home = environment['RMQ_PROXY_HOME'] || environment['ROCKETMQ_HOME'] || release;
      return known.text(option) || `${home}/${usual}`;
    },
  };
}

const pemFile = tlsOptions['tls.server.certPath'];

const tls = {
  ...tlsOptions,
  'tls.test.mode.enable': flag({
    fallback: true,
    doc: 'A proxy follows `tlsTestModeEnable` instead.',
  }),
  tlsTestModeEnable: flag({
    fallback: {
      says: '`grpcTlsTestModeEnable`, but `false` with `tlsCertPath`',
      of: (known) =>
        known.text('grpcTlsTestModeEnable') === 'true' &&
        known.text('tlsCertPath') === known.text('grpcTlsCertPath'),
    },
    doc: 'Use a self-signed certificate, made at each start.',
  }),
  tlsCertPath: {
    ...pemFile,
    fallback: sameAs('grpcTlsCertPath'),
    doc: 'PEM file of the certificate.',
  },
  tlsKeyPath: { ...pemFile, fallback: sameAs('grpcTlsKeyPath'), doc: 'PEM file of its key.' },
  tlsKeyPassword: tlsOptions['tls.server.keyPassword'],
  grpcTlsTestModeEnable: flag({
    fallback: {
      says: '`true` without `grpcTlsCertPath`',
      of: (known) => known.text('grpcTlsCertPath') === '',
    },
    doc: 'The old name of `tlsTestModeEnable`.',
  }),
  grpcTlsCertPath: { ...pemFile, doc: 'The old name of `tlsCertPath`.' },
  grpcTlsKeyPath: { ...pemFile, doc: 'The old name of `tlsKeyPath`.' },
  'tls.server.keyPassword': {
    ...tlsOptions['tls.server.keyPassword'],
    fallback: sameAs('tlsKeyPassword'),
  },
  'tls.server.mode': oneOf(['disabled', 'permissive', 'enforcing'], {
    fallback: {
      says: '`enforcing` if client certificates are required, else `permissive`',
      of: (known) => (requiresClientCertificates(known) ? 'enforcing' : 'permissive'),
    },
    doc: tlsOptions['tls.server.mode'].doc,
  }),
  'tls.server.certPath': {
    ...tlsOptions['tls.server.certPath'],
    fallback: unlessTestMode('tlsCertPath', 'conf/tls/rocketmq.crt'),
  },
  'tls.server.keyPath': {
    ...tlsOptions['tls.server.keyPath'],
    fallback: unlessTestMode('tlsKeyPath', 'conf/tls/rocketmq.key'),
  },
};

const access = {
  ...accessOptions,
  ...tokenOptions,
  passwordsWithoutTls: flag({
    fallback: false,
    doc: 'Accepts the passwords of HTTP requests on connections without TLS. Whoever reads such a request knows the password, so set this only if something else encrypts, such as a service mesh.',
  }),
  enableACL: oldAclOption,
  enableAclRpcHookForClusterMode: flag({
    fallback: false,
    doc: 'Signs calls of brokers with `innerClientAuthenticationCredentials` even without `authenticationEnabled`. Every client of the proxy then has the rights of that user.',
  }),
};

const proxyOptions = {
  ...identity,
  ...network,
  ...sending,
  ...receiving,
  ...tls,
  ...access,
  ...everyRole,
  ...metricExportOptions,
  ...tracingOptions,
};

export type ProxyConfig = ConfigOf<typeof proxyOptions>;

export const proxySchema: Schema<typeof proxyOptions> = {
  role: 'proxy',
  isRoleOfRocketmq: true,
  fileFormat: 'json',
  options: proxyOptions,
  elsewhere: proxyElsewhere,
  variables: { NAMESRV_ADDR: 'namesrvAddr' },
  check: (config) => [
    ...checkAccess(config),
    ...checkOldAcl(config, 'enableACL'),
    ...checkTls({ ...config, 'tls.test.mode.enable': config.tlsTestModeEnable }),
    ...(config.metricCollectorMode === 'on' && config.metricCollectorAddress.length === 0
      ? ['metricCollectorMode is "on": expected host:port in metricCollectorAddress']
      : []),
  ],
  checkAtStart: (config) =>
    config.namesrvAddr.length === 0 && config.namesrvDomain === '' && !isLocalMode(config)
      ? ['namesrvAddr is empty; expected the name servers, such as namesrvAddr=127.0.0.1:9876']
      : [],
};

export function isLocalMode({ proxyMode }: Pick<ProxyConfig, 'proxyMode'>): boolean {
  return proxyMode.toUpperCase() === 'LOCAL';
}
