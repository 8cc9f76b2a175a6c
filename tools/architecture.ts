/**
 * Which folder may import which, lowest first. This table is the architecture: `import-check.ts`
 * enforces it in a test and `diagram.ts` draws ARCHITECTURE.md from it, so they always agree.
 */

export const mayImport: Readonly<Record<string, readonly string[]>> = {
  runtime: [],
  protocol: ['runtime'],
  config: ['runtime'],
  metrics: ['runtime'],
  command: ['runtime'],
  remoting: ['runtime', 'protocol', 'metrics'],
  access: ['runtime', 'protocol', 'metrics'],
  grpc: ['runtime'],
  bucket: ['runtime'],
  store: ['runtime', 'protocol', 'metrics'],
  raft: ['runtime', 'protocol'],
  telemetry: ['runtime', 'protocol', 'config', 'metrics', 'remoting', 'grpc'],
  nameserver: ['runtime', 'protocol', 'config', 'metrics', 'remoting', 'access'],
  broker: [
    'runtime',
    'protocol',
    'config',
    'metrics',
    'remoting',
    'access',
    'store',
    'bucket',
    'raft',
    'telemetry',
  ],
  controller: [
    'runtime',
    'protocol',
    'config',
    'metrics',
    'remoting',
    'access',
    'raft',
    'telemetry',
  ],
  container: ['runtime', 'protocol', 'config', 'metrics', 'remoting', 'access'],
  proxy: ['runtime', 'protocol', 'config', 'metrics', 'remoting', 'access', 'grpc', 'telemetry'],
  client: ['runtime', 'protocol', 'remoting'],
  manifest: ['runtime', 'config'],
  operator: ['runtime', 'config', 'metrics', 'access', 'client', 'manifest', 'admin'],
  admin: ['runtime', 'protocol', 'config', 'access', 'client', 'manifest'],
  dashboard: ['runtime', 'protocol', 'config', 'metrics', 'remoting', 'access', 'client', 'admin'],
  kubectl: ['config', 'command', 'manifest'],
  migrate: [
    'runtime',
    'protocol',
    'config',
    'command',
    'nameserver',
    'broker',
    'container',
    'controller',
    'proxy',
    'client',
    'manifest',
    'admin',
  ],
  local: [
    'runtime',
    'protocol',
    'config',
    'command',
    'nameserver',
    'broker',
    'controller',
    'proxy',
    'client',
    'manifest',
    'dashboard',
  ],
  testing: [
    'runtime',
    'protocol',
    'config',
    'command',
    'remoting',
    'nameserver',
    'broker',
    'proxy',
    'client',
    'manifest',
    'admin',
  ],
  cli: [
    'runtime',
    'protocol',
    'config',
    'metrics',
    'bucket',
    'nameserver',
    'broker',
    'container',
    'controller',
    'proxy',
    'client',
    'manifest',
    'operator',
    'admin',
    'dashboard',
    'command',
    'kubectl',
    'migrate',
    'local',
    'testing',
  ],
};

/** The layers in the picture, highest first. Every import goes at least one line down. */
export const layers: readonly (readonly string[])[] = [
  ['cli'],
  ['local', 'testing', 'kubectl', 'migrate'],
  ['dashboard', 'operator'],
  ['admin'],
  ['nameserver', 'broker', 'container', 'controller', 'proxy', 'client'],
  ['telemetry'],
  ['remoting', 'access', 'grpc', 'store', 'bucket', 'raft', 'manifest'],
  ['protocol', 'config', 'metrics', 'command'],
  ['runtime'],
];

/** The components that have no folder of their own at the root. */
const folders: Readonly<Record<string, string>> = {
  remoting: 'network/remoting',
  grpc: 'network/grpc',
  access: 'network/access',
  bucket: 'network/bucket',
  telemetry: 'network/telemetry',
  config: 'runtime/config',
  metrics: 'runtime/metrics',
  command: 'runtime/command',
  container: 'cli/container/server',
  kubectl: 'cli/kubectl',
  migrate: 'cli/migrate/plan',
  simulation: 'test/simulation',
  bench: 'test/bench',
};

export function folderOf(component: string): string {
  return folders[component] ?? component;
}

export function componentOf(path: string): string {
  const inner = Object.keys(folders).find((name) => path.startsWith(`${folderOf(name)}/`));
  return inner ?? path.split('/', 1)[0] ?? '';
}

/** The folders at the root that have shipped code. */
export const sourceFolders: readonly string[] = [
  ...new Set(layers.flat().map((name) => folderOf(name).split('/', 1)[0] ?? name)),
];

/** These folders may import every component through its door; only tests import them. */
export const beside: readonly string[] = ['simulation', 'test', 'bench', 'tools'];

/** Programs are run, not imported: they have no door. Tests of whole programs import files. */
export const programs: readonly string[] = ['cli'];

/** Fuzzing calls parsers that no door exports, so it may import any file. */
export const fuzzing = 'test/fuzz/';

/** The only places that may use the machine without a `Runtime`, because they compose programs. */
export const machineUsers = [
  'runtime/node/',
  'runtime/tls/private-key.ts',
  'cli/',
  'runtime/command/own-package.ts',
  'cli/kubectl/',
  'local/',
  'testing/',
  'runtime/metrics/management',
  'operator/',
  'dashboard/http/',
];

/** TLS only works on connections that it is given, and uses nothing else of the machine. */
export const tlsFiles = ['network/remoting/tls-', 'runtime/tls/', 'runtime/http-connections.ts'];

/** The same holds for this client of HTTP. */
export const httpFiles = ['runtime/http.ts', 'runtime/http-connections.ts', 'runtime/network.ts'];

/** Packages of others and where each may be used: this table shows what a layer depends on. */
export const packages: Readonly<Record<string, readonly string[]>> = {
  '@node-rs/crc32': ['protocol/bytes/crc32.ts'],
  '@exodus/bytes': ['runtime/typed-text.ts'],
  '@peculiar/asn1-schema': ['runtime/tls/x509.ts'],
  '@peculiar/asn1-x509': ['runtime/tls/x509.ts'],
  'ipaddr.js': ['network/access/address-range.ts', 'runtime/tls/x509.ts'],
  'properties-file': ['runtime/config/properties.ts'],
  koffi: ['runtime/node/file-system-sync.ts', 'cli/garbage-watch.ts'],
  pino: ['runtime/node/'],
  'prom-client': ['runtime/metrics/exposition.ts'],
  '@kubernetes/client-node': ['operator/kube/'],
  '@marcbachmann/cel-js': ['manifest/schema/cel.ts'],
  typebox: ['manifest/', 'admin/', 'dashboard/'],
  yaml: ['runtime/config/yaml/', 'manifest/', 'operator/', 'cli/', 'dashboard/'],
  fastify: ['dashboard/http/'],
  '@fastify/cookie': ['dashboard/http/'],
  jose: ['network/access/sign-in/issuer.ts'],
  'openid-client': ['dashboard/login/oidc.ts'],
  preact: ['dashboard/web/'],
  commander: ['cli/'],
  'string-width': ['cli/table.ts'],
  croner: ['broker/storing/times.ts'],
  '@smithy/signature-v4': ['network/bucket/signing.ts'],
  s3mini: ['network/bucket/s3-bucket.ts'],
  tar: ['broker/features/backup/tar.ts'],
};

export interface Source {
  /** Relative to the repository, with `/` as separator. */
  readonly path: string;
  readonly text: string;
}
