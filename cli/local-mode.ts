/** Local mode: a broker and its proxy in one process, with one management port. */
import { resolve } from 'node:path';
import { type BrokerConfig, brokerSchema } from '../broker/mod.ts';
import { type ProxyConfig, proxySchema, startProxy } from '../proxy/mod.ts';
import { CommandError } from '../runtime/command/mod.ts';
import {
  accessOptions,
  ConfigError,
  logNotes,
  tokenOptions,
  usesAddressServer,
} from '../runtime/config/mod.ts';
import { formatAddress, type Runtime } from '../runtime/mod.ts';
import { configuration, workingFolder } from './configuration.ts';
import { requireUsualFile } from './missed-files.ts';
import { type RoleArguments, type RoleDefinition, type RunningRole, runRole } from './role.ts';

type StartBroker = RoleDefinition<typeof brokerSchema.options>['start'];

/** The proxy's schema without its checks, which run after the broker's settings have been added. */
const uncheckedProxy = { ...proxySchema, check: () => [] };

const IMPLIED_TLS = [
  ['tls.server.mode', 'enforcing'],
  ['tls.server.authClient', true],
  ['tls.client.authServer', true],
] as const;

/** A `key=value` argument goes to the proxy if only the proxy knows the key, or else to the broker. */
export async function runLocalMode(
  start: StartBroker,
  { proxy: proxyArguments, assignments, ...rest }: RoleArguments,
): Promise<void> {
  const ofProxy = {
    file: proxyArguments?.file,
    isFromScript: rest.isFromScript,
    assignments: [
      ...assignments.filter((one) => isOfProxy(one) && !one.startsWith('proxyMode=')),
      'proxyMode=LOCAL',
    ],
  };
  const { config: stated, given } = configuration(uncheckedProxy, ofProxy);
  const nameServers = nameServersFor(stated, given);
  const startBoth: StartBroker = async (runtime, config, options) => {
    requireUsualFile('rmq-proxy.json', ofProxy.file, options.given, rest.usualFiles);
    requireUsualFile('broker.conf', options.configFile, options.given, rest.usualFiles);
    const proxy = await startProxyFor(runtime, config, ofProxy, options.given);
    return combine(await start(runtime, config, options), proxy);
  };
  const named = stated.brokerConfigPath && resolve(workingFolder(), stated.brokerConfigPath);
  const file = rest.file ?? (named || rest.usualBrokerFile);
  await runRole(
    { schema: brokerSchema, start: startBoth },
    {
      ...rest,
      file,
      assignments: [...nameServers, ...assignments.filter((one) => !isOfProxy(one))],
    },
  );
}

/** The assignments that make the broker use the name servers in the proxy's file. */
function nameServersFor(proxy: ProxyConfig, given: ReadonlySet<string>): string[] {
  if (proxy.namesrvDomain !== '') {
    return [
      'namesrvAddr=',
      'fetchNamesrvAddrByAddressServer=true',
      `rmqAddressServerDomain=${proxy.namesrvDomain}`,
      `rmqAddressServerSubGroup=${proxy.namesrvDomainSubgroup}`,
    ];
  }
  const addresses = proxy.namesrvAddr.map(formatAddress).join(';');
  return given.has('namesrvAddr') ? [`namesrvAddr=${addresses}`] : [];
}

function isOfProxy(assignment: string): boolean {
  const [key = ''] = assignment.split('=');
  return Object.hasOwn(proxySchema.options, key) && !Object.hasOwn(brokerSchema.options, key);
}

/**
 * The proxy listens where the broker does, and has the broker's settings for TLS, access and tracing,
 * unless the proxy's file says otherwise.
 */
function startProxyFor(
  runtime: Runtime,
  broker: BrokerConfig,
  sources: RoleArguments,
  givenToBroker: ReadonlySet<string>,
): Promise<RunningRole> {
  if (broker.namesrvAddr.length === 0 && !usesAddressServer(broker)) {
    throw new CommandError(
      'Usage',
      'Cannot start the proxy: it needs a name server, such as namesrvAddr=127.0.0.1:9876',
    );
  }
  const { config, given, notes } = configuration(uncheckedProxy, sources);
  logNotes(runtime.log, notes);
  const isShared = (key: string): boolean => {
    if (/^tls\.server\.(?:cert|key)/.test(key)) return config['tls.server.certPath'] === '';
    // Keep the protection that the proxy's own TLS settings imply.
    if (IMPLIED_TLS.some(([name, strict]) => name === key && config[name] === strict)) return false;
    // Do not inherit a disabled TLS mode from the broker, because most gRPC clients need TLS.
    if (key === 'tls.server.mode') return broker[key] !== 'disabled';
    if (key === 'authorizationEnabled') return broker.authenticationEnabled;
    if (Object.hasOwn({ ...accessOptions, ...tokenOptions }, key)) {
      return !key.endsWith('Whitelist');
    }
    return /^(?:bindAddress|maxMessageSize|useTLS|(?:tls\.|tracing|otlp).*)$/.test(key);
  };
  const shared = Object.entries(broker).filter(([key]) => isShared(key) && !given.has(key));
  const all = {
    ...config,
    ...Object.fromEntries(shared),
    // Turn off the proxy's exporter, because the broker exports the proxy's metrics too.
    ...(broker.metricsExporterType === 'OTLP_GRPC' && { metricsExporterType: 'DISABLE' as const }),
    namesrvAddr: broker.namesrvAddr,
    namesrvDomain: usesAddressServer(broker) ? broker.rmqAddressServerDomain : '',
    namesrvDomainSubgroup: broker.rmqAddressServerSubGroup,
  };
  const refusals = findAccessProblems(broker, all);
  const problems = refusals.map((message) => ({ place: 'configuration', message }));
  if (problems.length > 0) throw new ConfigError(proxySchema.role, problems);
  if (all.authenticationEnabled) giveIdentity(runtime, [broker, all]);
  // Track runtime changes of the broker's `accessLogOnly`, or the proxy would bypass its checks.
  const get = (): boolean => broker.accessLogOnly;
  if (!given.has('accessLogOnly')) Object.defineProperty(all, 'accessLogOnly', { get });
  return startProxy(runtime, all, { given: given.union(givenToBroker) });
}

/** Generates a server user for this process only, because RocketMQ's local mode configures none. */
function giveIdentity({ random }: Runtime, both: readonly (BrokerConfig | ProxyConfig)[]): void {
  if (both.some((one) => one.innerClientAuthenticationCredentials || one.serverUserPath)) return;
  const user = JSON.stringify({
    accessKey: 'local@proxy',
    secretKey: random.bytes(32).toString('hex'),
  });
  for (const one of both) Object.assign(one, { innerClientAuthenticationCredentials: user });
}

function combine(broker: RunningRole, proxy: RunningRole): RunningRole {
  broker.registry.include(proxy.registry);
  return {
    address: broker.address,
    registry: broker.registry,
    ready: () => broker.ready() && proxy.ready(),
    async close() {
      await proxy.close();
      await broker.close();
    },
  };
}

const SWITCHES = ['authenticationEnabled', 'authorizationEnabled'] as const;

/**
 * Checks that a broker and a proxy in one process use the same access control.
 *
 * `proxy` is the proxy's configuration with the settings that it takes from the broker.
 */
export function findAccessProblems(broker: BrokerConfig, proxy: ProxyConfig): string[] {
  return [
    ...(proxySchema.check?.(proxy) ?? []),
    ...SWITCHES.filter((key) => proxy[key] === true && broker[key] !== true).map(
      (key) =>
        `${key} is "true" only for the proxy, so the broker's port is open: expected it and the users in the broker's file, which holds for both`,
    ),
  ];
}
