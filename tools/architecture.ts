/**
 * Which folder may import which, lowest first. This table is the architecture:
 * `test/architecture.test.ts` enforces it and `tools/diagram.ts` draws ARCHITECTURE.md from it, so
 * they always agree.
 */
import { importsOf } from './imports.ts';

export const mayImport: Readonly<Record<string, readonly string[]>> = {
  runtime: [],
  protocol: ['runtime'],
  config: ['runtime'],
  metrics: ['runtime'],
  remoting: ['runtime', 'protocol', 'metrics'],
  grpc: ['runtime'],
  store: ['runtime', 'protocol', 'metrics'],
  raft: ['runtime', 'protocol'],
  nameserver: ['runtime', 'protocol', 'config', 'metrics', 'remoting'],
  broker: ['runtime', 'protocol', 'config', 'metrics', 'remoting', 'store'],
  controller: ['runtime', 'protocol', 'config', 'metrics', 'remoting', 'raft'],
  proxy: ['runtime', 'protocol', 'config', 'metrics', 'remoting', 'grpc'],
  client: ['runtime', 'protocol', 'remoting'],
  manifest: ['runtime', 'config'],
  operator: ['runtime', 'config', 'metrics', 'client', 'manifest'],
  cli: [
    'runtime',
    'protocol',
    'config',
    'metrics',
    'nameserver',
    'broker',
    'controller',
    'proxy',
    'client',
    'manifest',
    'operator',
  ],
};

/** The layers in the picture, highest first. Every import goes at least one line down. */
export const layers: readonly (readonly string[])[] = [
  ['cli'],
  ['operator'],
  ['nameserver', 'broker', 'controller', 'proxy', 'client'],
  ['remoting', 'grpc', 'store', 'raft', 'manifest'],
  ['protocol', 'config', 'metrics'],
  ['runtime'],
];

interface Layering {
  readonly mayImport: Readonly<Record<string, readonly string[]>>;
  readonly layers: readonly (readonly string[])[];
}

/**
 * The same rules inside a component with many parts. A part is a folder, or a single file that
 * other parts use. Parts import each other's files directly, not through a door. The other files of
 * the component combine the parts, and no part imports them.
 */
export const inside: Readonly<Record<string, Layering>> = {
  broker: {
    mayImport: {
      options: [],
      'config.ts': ['options'],
      'metrics.ts': [],
      backup: [],
      metadata: [],
      topics: ['config.ts', 'metadata'],
      filters: ['config.ts'],
      'static-topics': ['config.ts', 'metadata', 'topics'],
      clients: ['config.ts', 'metadata', 'topics', 'filters'],
      storing: ['config.ts', 'topics'],
      idempotence: ['config.ts', 'topics', 'static-topics', 'storing'],
      registration: ['config.ts', 'metadata', 'topics', 'static-topics'],
      offsets: ['config.ts', 'metadata', 'topics', 'clients'],
      delays: ['metadata', 'topics', 'storing'],
      timers: ['config.ts', 'metrics.ts', 'metadata', 'topics', 'storing', 'delays'],
      pop: [
        'config.ts',
        'metrics.ts',
        'metadata',
        'topics',
        'filters',
        'clients',
        'offsets',
        'storing',
        'timers',
      ],
      transactions: [
        'config.ts',
        'metrics.ts',
        'topics',
        'clients',
        'storing',
        'offsets',
        'delays',
        'timers',
      ],
      replication: [
        'config.ts',
        'metadata',
        'topics',
        'static-topics',
        'clients',
        'storing',
        'registration',
        'offsets',
        'delays',
        'timers',
      ],
      failover: ['config.ts', 'replication'],
      pulling: ['config.ts', 'topics', 'static-topics', 'clients', 'offsets', 'filters'],
      retries: [
        'config.ts',
        'metrics.ts',
        'metadata',
        'topics',
        'clients',
        'storing',
        'delays',
        'timers',
      ],
      sending: [
        'config.ts',
        'metrics.ts',
        'metadata',
        'topics',
        'static-topics',
        'clients',
        'storing',
        'delays',
        'retries',
        'timers',
        'transactions',
        'idempotence',
      ],
      admin: [
        'config.ts',
        'metadata',
        'topics',
        'static-topics',
        'clients',
        'storing',
        'offsets',
        'delays',
        'pulling',
        'timers',
      ],
    },
    layers: [
      ['admin', 'sending', 'failover'],
      ['retries', 'transactions', 'pulling', 'pop', 'replication'],
      ['timers'],
      ['offsets', 'delays', 'idempotence'],
      ['clients', 'storing', 'registration'],
      ['static-topics'],
      ['topics', 'filters'],
      ['metadata', 'config.ts', 'metrics.ts'],
      ['options', 'backup'],
    ],
  },
  proxy: {
    mayImport: {
      api: [],
      'config.ts': [],
      'metrics.ts': [],
      'call-log.ts': ['config.ts', 'metrics.ts'],
      cluster: ['api', 'config.ts'],
      clients: ['api', 'config.ts', 'metrics.ts', 'cluster'],
      sending: ['api', 'config.ts', 'cluster', 'clients'],
      receiving: ['api', 'config.ts', 'cluster', 'clients'],
      relay: ['api', 'config.ts', 'metrics.ts', 'call-log.ts', 'cluster'],
    },
    layers: [
      ['sending', 'receiving', 'relay'],
      ['clients'],
      ['cluster', 'call-log.ts'],
      ['api', 'config.ts', 'metrics.ts'],
    ],
  },
  manifest: {
    mayImport: {
      schema: [],
      vocabulary: [],
      fields: ['schema'],
      status: ['schema', 'vocabulary'],
      kinds: ['schema', 'vocabulary', 'fields', 'status'],
      reading: ['schema', 'vocabulary', 'fields', 'kinds'],
      'role-files': ['schema', 'kinds'],
      objects: ['schema', 'vocabulary', 'fields', 'kinds', 'reading', 'role-files'],
    },
    layers: [
      ['objects'],
      ['reading', 'role-files'],
      ['kinds'],
      ['fields', 'status'],
      ['schema', 'vocabulary'],
    ],
  },
  operator: {
    mayImport: {
      admin: [],
      monitoring: [],
      'metrics.ts': [],
      kube: ['admin', 'metrics.ts'],
      workload: ['admin', 'kube'],
      'topics-and-groups': ['admin', 'kube', 'workload'],
      proxy: ['kube', 'workload'],
      nameserver: ['admin', 'kube', 'workload'],
      controller: ['admin', 'kube', 'workload'],
      brokerset: ['admin', 'kube', 'workload'],
      topic: ['admin', 'kube', 'topics-and-groups'],
      consumergroup: ['admin', 'kube', 'topics-and-groups'],
      cluster: ['kube', 'monitoring', 'workload'],
    },
    layers: [
      ['cluster', 'nameserver', 'controller', 'brokerset', 'proxy', 'topic', 'consumergroup'],
      ['topics-and-groups'],
      ['workload'],
      ['kube'],
      ['admin', 'monitoring', 'metrics.ts'],
    ],
  },
};

/** These folders may import every component through its door; only tests import them. */
export const beside: readonly string[] = ['simulation', 'test', 'bench', 'tools'];

/** Programs are run, not imported: they have no door. Tests of whole programs import files. */
const programs: readonly string[] = ['cli'];

/** The only places that may use the machine without a `Runtime`, because they compose programs. */
const machineRooms = ['runtime/node/', 'cli/', 'metrics/management.ts', 'operator/'];
const machine =
  /^(?:node:)?(?:fs|net|http|http2|https|tls|dgram|dns|os|child_process|worker_threads|cluster|timers|process|perf_hooks|inspector|readline|repl|tty|sqlite|v8|vm)(?:\/|$)/;

/** TLS only works on connections that it is given, and uses nothing else of the machine. */
const tlsFiles = 'remoting/tls-';

/** Packages of others and where each may be used: this table shows what a layer depends on. */
const packages: Readonly<Record<string, readonly string[]>> = {
  '@node-rs/crc32': ['protocol/bytes/crc32.ts'],
  pino: ['runtime/node/'],
  'prom-client': ['metrics/exposition.ts', 'metrics/event-loop-delay.ts'],
  '@kubernetes/client-node': ['operator/kube/'],
  typebox: ['manifest/'],
  yaml: ['manifest/', 'operator/', 'cli/'],
  commander: ['cli/'],
};

export interface Source {
  /** Relative to the repository, with `/` as separator. */
  readonly path: string;
  readonly text: string;
}

/** The forbidden imports of `source`, one sentence each. */
export function violations({ path, text }: Source): string[] {
  const { targets, computed } = importsOf(text);
  const isLayered = Object.hasOwn(mayImport, path.split('/')[0] ?? '');
  const isTest = path.endsWith('.test.ts');
  return [
    ...targets.flatMap((target) => {
      if (target.startsWith('.')) return wrongPlace(path, target);
      return isLayered && !isTest ? wrongPackage(path, target) : [];
    }),
    ...computed
      .filter(() => isLayered && !isTest)
      .map((name) => `${path} imports ${name}: name the module, so that its layer can be told`),
  ];
}

function wrongPackage(path: string, target: string): string[] {
  if (machine.test(target)) {
    if (machineRooms.some((room) => path.startsWith(room))) return [];
    if (target === 'node:tls' && path.startsWith(tlsFiles)) return [];
    return [`${path} uses ${target}: take it from the Runtime`];
  }
  if (target.startsWith('node:')) return [];
  const name = target.split('/', target.startsWith('@') ? 2 : 1).join('/');
  const places = Object.hasOwn(packages, name) ? (packages[name] ?? []) : [];
  if (places.some((place) => path.startsWith(place))) return [];
  const right = places.length === 0 ? 'nowhere' : places.join(' and ');
  return [`${path} uses the package ${name}, which is for ${right}: see tools/architecture.ts`];
}

function wrongPlace(path: string, target: string): string[] {
  const resolved = new URL(target, `file:///${path}`).pathname.slice(1);
  const isTest = path.endsWith('.test.ts');
  if (isFixture(resolved) && !isTest && !isFixture(path)) {
    return [`${path} imports ${resolved}, which is for tests`];
  }
  const component = path.split('/')[0] ?? '';
  if (resolved.split('/')[0] !== component) return wrongNeighbour(path, target, resolved);
  // A test may import every part of its component.
  return isTest ? [] : wrongPart(path, resolved);
}

function isFixture(path: string): boolean {
  return path.includes('/fixtures/');
}

function wrongPart(path: string, resolved: string): string[] {
  const [component = '', part = ''] = path.split('/');
  const [, other = ''] = resolved.split('/');
  const layering = Object.hasOwn(inside, component) ? inside[component] : undefined;
  if (layering === undefined || other === part) return [];
  const { mayImport: below } = layering;
  const isPart = Object.hasOwn(below, part);
  // Files that are not parts combine the parts. A folder that is missing in the table is a mistake.
  if (!isPart && path.split('/').length === 2) return [];
  if (isPart && below[part]?.includes(other) === true) return [];
  return [`${path} imports ${component}/${other}, which is not below ${component}/${part}`];
}

function wrongNeighbour(path: string, target: string, resolved: string): string[] {
  const [module = ''] = path.split('/');
  const [other = ''] = resolved.split('/');
  if (module === 'tools') return [];
  if (beside.includes(other)) {
    // Tests may share their equipment, but shipped code must not use it.
    if (path.endsWith('.test.ts') || beside.includes(module)) return [];
    return [`${path} imports ${other}/, which is not below ${module}/`];
  }
  const allowed = mayImport[module];
  if (allowed !== undefined && !allowed.includes(other)) {
    return [`${path} imports ${other}/, which is not below ${module}/`];
  }
  const isOpen = target.endsWith('/mod.ts') || programs.includes(other);
  return isOpen ? [] : [`${path} imports ${target}: use the door, mod.ts`];
}
