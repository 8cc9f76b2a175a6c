/** Every option of the dashboard. */
import { listOf, parseRange } from '../network/access/mod.ts';
import {
  addresses,
  type ConfigOf,
  checkTls,
  everyRole,
  flag,
  host,
  port,
  type Schema,
  text,
  tlsOptions,
} from '../runtime/config/mod.ts';
import { isLoopback } from './loopback.ts';

const file = { fallback: '', pattern: /^(?:\/.*)?$/, expected: 'an absolute path' };
const URL_TEXT = String.raw`https?://[\w.:\[\]-]+(?:/[\w./~-]*)?`;
const url = {
  fallback: '',
  pattern: new RegExp(`^(?:${URL_TEXT})?$`),
  expected: 'an address such as https://example.com/path',
};

const cluster = {
  namesrvAddr: addresses({
    fallback: { says: 'the environment variable NAMESRV_ADDR', of: () => [] },
    doc: 'The name servers. The dashboard shows all brokers that they know.',
  }),
  controllerAddr: addresses({
    fallback: [],
    doc: 'The controllers. If empty, the dashboard learns them from the brokers.',
  }),
  userPath: text({
    ...file,
    doc: 'A folder with the files `username` and `password` of the broker user with which the dashboard signs its requests. Changes apply within five seconds.',
  }),
  traceTopic: text({ fallback: 'RMQ_SYS_TRACE_TOPIC', doc: 'Where clients write traces.' }),
  managedPath: text({
    ...file,
    doc: 'A file in which the operator lists what it manages: JSON, or its gzip in base64. The dashboard does not change these things, nor the settings of brokers.',
  }),
  useTLS: {
    ...tlsOptions.useTLS,
    fallback: false,
    doc: 'Whether the dashboard calls the cluster by TLS.',
  },
  'tls.client.authServer': tlsOptions['tls.client.authServer'],
  'tls.client.serverName': tlsOptions['tls.client.serverName'],
  'tls.client.fallback': tlsOptions['tls.client.fallback'],
  'tls.client.trustCertPath': tlsOptions['tls.client.trustCertPath'],
  'tls.client.certPath': tlsOptions['tls.client.certPath'],
  'tls.client.keyPath': tlsOptions['tls.client.keyPath'],
  'tls.client.keyPassword': tlsOptions['tls.client.keyPassword'],
};

const web = {
  bindAddress: host({
    fallback: '127.0.0.1',
    doc: 'The address to listen on. Any other than a loopback address needs a login.',
  }),
  listenPort: port({ fallback: 8082, doc: 'Port of the page and the API; 0 takes any free one.' }),
  publicUrl: text({
    ...url,
    doc: 'The address at which browsers reach the dashboard, with its path prefix if it has one. OIDC needs it. With `https`, cookies are sent only over TLS.',
  }),
  trustedProxies: text({
    fallback: '',
    pattern: /^[\da-fA-F.:/,;\s]*$/,
    expected: 'IP addresses or CIDR ranges, with commas',
    doc: 'The proxies in front of the dashboard. Only their `X-Forwarded-For` counts as the address of a person, in the audit and in the limit on wrong passwords.',
  }),
  httpsCertPath: text({
    ...file,
    doc: 'PEM file of a certificate. With it, the port serves only HTTPS. Changes apply within five seconds.',
  }),
  httpsKeyPath: text({ ...file, doc: 'PEM file of the key to `httpsCertPath`.' }),
  traceUrl: text({
    fallback: '',
    pattern: /^(?:https?:\/\/[\w.:[\]-]+\/[!-~]*\{traceId\}[!-~]*)?$/,
    expected: 'an address such as https://jaeger.example.com/trace/{traceId}',
    doc: 'Where browsers see an OpenTelemetry trace. The page of a message links to it.',
  }),
  otherDashboards: text({
    fallback: '',
    pattern: new RegExp(`^(?:[^=,]+=${URL_TEXT}(?:,[^=,]+=${URL_TEXT})*)?$`),
    expected: 'name=address,name=address…',
    doc: 'The dashboards of other clusters, to which the page offers to switch.',
  }),
};

const login = {
  readOnly: flag({ fallback: false, doc: 'Refuses every change, whatever the role.' }),
  adminPasswordPath: text({
    ...file,
    doc: 'A file with the password of the account `admin`, which may do everything, or better with its hash from `gantry hash-password`. Changes apply within five seconds.',
  }),
  accountsPath: text({
    ...file,
    doc: 'A YAML file with more accounts, and with the roles of people who log in by OIDC. Changes apply within five seconds.',
  }),
  oidcIssuer: text({ ...url, doc: 'The issuer of the OpenID Connect provider.' }),
  oidcClientId: text({ fallback: '', doc: 'The id of the dashboard at the provider.' }),
  oidcClientSecretPath: text({
    ...file,
    doc: 'A file with the secret of this client. If empty, it is a public client.',
  }),
  oidcScopes: text({
    fallback: 'openid profile email',
    doc: 'The scopes to ask for. Some providers need `groups` too.',
  }),
  oidcRolesClaim: text({
    fallback: 'groups',
    doc: 'The claim whose values `accountsPath` maps to roles. Dots lead into objects, as in `realm_access.roles`. It is looked for in the ID token, the user info and the access token, in this order.',
  }),
  auditPath: text({
    ...file,
    doc: 'A file to which audit records are appended as JSON lines. They are always in the log too.',
  }),
};

const dashboardOptions = {
  ...everyRole,
  managementPort: { ...everyRole.managementPort, fallback: 8092 },
  ...cluster,
  ...web,
  ...login,
};

export type DashboardConfig = ConfigOf<typeof dashboardOptions>;

export const dashboardSchema: Schema<typeof dashboardOptions> = {
  role: 'dashboard',
  options: dashboardOptions,
  elsewhere: { ignored: [], refused: {} },
  variables: { NAMESRV_ADDR: 'namesrvAddr' },
  check: (config) => [
    ...checkTls(tlsSettingsOf(config)),
    ...checkWeb(config),
    ...listOf(config.trustedProxies).flatMap(checkProxy),
    ...checkOidc(config),
  ],
  checkAtStart: ({ namesrvAddr }) =>
    namesrvAddr.length === 0 ? ['namesrvAddr is empty: expected host:port of a name server'] : [],
};

export function hasLogin(config: DashboardConfig): boolean {
  return config.adminPasswordPath !== '' || config.accountsPath !== '' || config.oidcIssuer !== '';
}

/** The TLS settings for calling servers. The dashboard has no options for the server side. */
export function tlsSettingsOf(config: DashboardConfig): ConfigOf<typeof tlsOptions> {
  return {
    ...config,
    'tls.enable': false,
    'tls.test.mode.enable': false,
    'tls.protocols': '',
    'tls.ciphers': '',
    'tls.server.mode': 'disabled',
    'tls.server.certPath': '',
    'tls.server.keyPath': '',
    'tls.server.keyPassword': '',
    'tls.server.need.client.auth': 'none',
    'tls.server.authClient': false,
    'tls.server.trustCertPath': '',
  };
}

function checkWeb(config: DashboardConfig): string[] {
  const { bindAddress, httpsCertPath, httpsKeyPath, publicUrl } = config;
  const wrong: string[] = [];
  if (!hasLogin(config) && !isLoopback(bindAddress)) {
    wrong.push(
      `bindAddress is "${bindAddress}", so that anybody could use the dashboard: expected a login by adminPasswordPath, accountsPath or oidcIssuer`,
    );
  }
  if ((httpsCertPath === '') !== (httpsKeyPath === '')) {
    wrong.push('httpsCertPath and httpsKeyPath: expected both or neither');
  }
  if (publicUrl !== '' && !URL.canParse(publicUrl)) {
    wrong.push(`publicUrl is "${publicUrl}": expected ${url.expected}`);
  }
  return wrong;
}

function checkProxy(proxy: string): string[] {
  const range = parseRange(proxy);
  if (range !== undefined && range.bits > 0) return [];
  const danger = range === undefined ? '' : ', so that anybody could choose their address';
  return [
    `trustedProxies has "${proxy}"${danger}: expected the IP address or CIDR range of a proxy, such as 10.244.0.0/16`,
  ];
}

function checkOidc(config: DashboardConfig): string[] {
  const { oidcIssuer: issuer } = config;
  if (issuer === '') return [];
  const wrong = (['oidcClientId', 'publicUrl', 'accountsPath'] as const)
    .filter((option) => config[option] === '')
    .map((option) => `oidcIssuer is set: expected ${option} too`);
  const isSafe =
    URL.canParse(issuer) && (issuer.startsWith('https:') || isLoopback(new URL(issuer).hostname));
  return isSafe ? wrong : [...wrong, `oidcIssuer is "${issuer}": expected an https address`];
}
