/**
 * Which folder may import which, lowest first. This table is the architecture: `import-check.ts`
 * enforces it in a test and `diagram.ts` draws ARCHITECTURE.md from it, so they always agree.
 */

export const mayImport: Readonly<Record<string, readonly string[]>> = {
  runtime: [],
  protocol: ['runtime'],
  config: ['runtime'],
  metrics: ['runtime'],
  remoting: ['runtime', 'protocol', 'metrics'],
  access: ['runtime', 'protocol', 'metrics'],
  grpc: ['runtime'],
  store: ['runtime', 'protocol', 'metrics'],
  raft: ['runtime', 'protocol'],
  nameserver: ['runtime', 'protocol', 'config', 'metrics', 'remoting', 'access'],
  broker: ['runtime', 'protocol', 'config', 'metrics', 'remoting', 'access', 'store'],
  controller: ['runtime', 'protocol', 'config', 'metrics', 'remoting', 'access', 'raft'],
  proxy: ['runtime', 'protocol', 'config', 'metrics', 'remoting', 'access', 'grpc'],
  client: ['runtime', 'protocol', 'remoting'],
  manifest: ['runtime', 'config'],
  operator: ['runtime', 'config', 'metrics', 'client', 'manifest'],
  admin: ['runtime', 'protocol', 'config', 'access', 'client'],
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
    'admin',
  ],
};

/** The layers in the picture, highest first. Every import goes at least one line down. */
export const layers: readonly (readonly string[])[] = [
  ['cli'],
  ['operator', 'admin'],
  ['nameserver', 'broker', 'controller', 'proxy', 'client'],
  ['remoting', 'access', 'grpc', 'store', 'raft', 'manifest'],
  ['protocol', 'config', 'metrics'],
  ['runtime'],
];

interface Layering {
  readonly mayImport: Readonly<Record<string, readonly string[]>>;
  readonly layers: readonly (readonly string[])[];
}

/**
 * The same rules inside a folder with many parts, by its path; a part may have a table of its own.
 * A part is a folder, or a single file that other parts use. Parts import each other's files
 * directly, not through a door. The other files of the folder combine the parts, and no part
 * imports them.
 */
export const inside: Readonly<Record<string, Layering>> = {
  broker: {
    mayImport: {
      options: [],
      backup: [],
      metadata: [],
      'config.ts': ['options'],
      'metrics.ts': [],
      'role.ts': [],
      topics: ['metadata', 'config.ts'],
      filters: ['config.ts'],
      'other-brokers.ts': ['config.ts'],
      clients: ['metadata', 'config.ts', 'topics', 'filters'],
      storing: ['config.ts', 'topics'],
      users: ['metadata', 'config.ts', 'storing'],
      offsets: ['metadata', 'topics', 'clients'],
      delays: ['metadata', 'topics', 'storing'],
      'static-topics': [
        'metadata',
        'config.ts',
        'topics',
        'other-brokers.ts',
        'storing',
        'offsets',
      ],
      timers: ['metadata', 'config.ts', 'metrics.ts', 'topics', 'storing', 'delays'],
      registration: ['metadata', 'config.ts', 'role.ts', 'topics', 'static-topics'],
      idempotence: ['config.ts', 'topics', 'storing', 'static-topics'],
      retries: [
        'metadata',
        'config.ts',
        'metrics.ts',
        'topics',
        'clients',
        'storing',
        'delays',
        'timers',
      ],
      transactions: [
        'config.ts',
        'metrics.ts',
        'role.ts',
        'topics',
        'clients',
        'storing',
        'offsets',
        'delays',
        'timers',
      ],
      pulling: [
        'config.ts',
        'role.ts',
        'topics',
        'filters',
        'other-brokers.ts',
        'clients',
        'offsets',
        'static-topics',
      ],
      pop: [
        'metadata',
        'config.ts',
        'metrics.ts',
        'topics',
        'filters',
        'other-brokers.ts',
        'clients',
        'storing',
        'offsets',
        'timers',
      ],
      journal: [
        'users',
        'metadata',
        'config.ts',
        'role.ts',
        'topics',
        'clients',
        'storing',
        'offsets',
        'delays',
        'static-topics',
        'timers',
      ],
      replication: [
        'journal',
        'metadata',
        'config.ts',
        'role.ts',
        'topics',
        'clients',
        'storing',
        'offsets',
        'delays',
        'static-topics',
        'timers',
        'registration',
      ],
      admin: [
        'metadata',
        'config.ts',
        'topics',
        'clients',
        'storing',
        'offsets',
        'delays',
        'static-topics',
        'timers',
        'transactions',
        'pop',
      ],
      sending: [
        'metadata',
        'config.ts',
        'metrics.ts',
        'role.ts',
        'topics',
        'clients',
        'storing',
        'delays',
        'static-topics',
        'timers',
        'idempotence',
        'retries',
        'transactions',
      ],
      failover: ['config.ts', 'role.ts', 'topics', 'storing', 'journal', 'replication'],
    },
    layers: [
      ['admin', 'sending', 'failover'],
      ['retries', 'transactions', 'pulling', 'pop', 'replication'],
      ['journal'],
      ['timers', 'registration', 'idempotence'],
      ['static-topics'],
      ['offsets', 'delays', 'users'],
      ['clients', 'storing'],
      ['topics', 'filters', 'other-brokers.ts'],
      ['metadata', 'config.ts', 'metrics.ts', 'role.ts'],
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
      'access.ts': ['api', 'config.ts', 'metrics.ts', 'cluster'],
      relay: ['api', 'config.ts', 'metrics.ts', 'call-log.ts', 'cluster', 'access.ts'],
      standard: ['api'],
    },
    layers: [
      ['sending', 'receiving', 'relay', 'standard'],
      ['clients', 'access.ts'],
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
  store: {
    mayImport: {
      files: [],
      log: ['files'],
      index: ['files'],
      queues: ['files', 'log'],
      'observers.ts': ['log', 'queues'],
      dispatch: ['log', 'index', 'queues'],
      retention: ['files', 'log', 'index', 'queues'],
      appending: ['files', 'log', 'queues', 'dispatch'],
      reading: ['files', 'log', 'index', 'queues', 'dispatch'],
      checkpoint: ['files', 'log', 'index', 'queues', 'dispatch'],
      repair: ['files', 'log', 'index', 'queues', 'observers.ts', 'dispatch', 'retention'],
      recovery: ['files', 'log', 'index', 'queues', 'dispatch', 'checkpoint', 'repair'],
    },
    layers: [
      ['recovery'],
      ['appending', 'reading', 'checkpoint', 'repair'],
      ['observers.ts', 'dispatch', 'retention'],
      ['queues'],
      ['log', 'index'],
      ['files'],
    ],
  },
  protocol: {
    mayImport: {
      bytes: [],
      json: ['bytes'],
      frames: ['json'],
      properties: ['bytes', 'json'],
      failures: ['frames'],
      scanning: ['bytes', 'json', 'frames'],
      codecs: ['bytes', 'json', 'frames', 'failures'],
      messages: ['bytes', 'frames', 'properties', 'failures', 'scanning'],
      requests: ['codecs'],
      bodies: ['json', 'failures', 'codecs'],
      rebalance: ['bodies'],
    },
    layers: [
      ['rebalance'],
      ['requests', 'bodies'],
      ['codecs', 'messages'],
      ['failures', 'scanning'],
      ['frames', 'properties'],
      ['json'],
      ['bytes'],
    ],
  },
  client: {
    mayImport: {
      messages: [],
      session: ['messages'],
      producer: ['messages', 'session'],
      consumer: ['messages', 'session'],
      admin: ['messages', 'session'],
    },
    layers: [['producer', 'consumer', 'admin'], ['session'], ['messages']],
  },
  'operator/kube': {
    mayImport: {
      objects: [],
      scheduling: [],
      'errors.ts': ['objects'],
      credentials: ['objects', 'errors.ts'],
      api: ['objects', 'scheduling', 'errors.ts', 'credentials'],
      cache: ['objects', 'scheduling', 'errors.ts', 'api'],
      leadership: ['objects', 'scheduling', 'errors.ts', 'api'],
      reconciling: ['objects', 'scheduling', 'errors.ts', 'api', 'cache', 'leadership'],
    },
    layers: [
      ['reconciling'],
      ['cache', 'leadership'],
      ['api'],
      ['credentials'],
      ['errors.ts'],
      ['objects', 'scheduling'],
    ],
  },
  simulation: {
    mayImport: {
      core: [],
      'seeds.ts': [],
      disk: ['core'],
      network: ['core'],
      'host.ts': ['core', 'disk', 'network'],
      'simulation.ts': ['core', 'network', 'host.ts'],
      faults: ['core', 'host.ts', 'simulation.ts'],
      checks: ['host.ts', 'simulation.ts'],
      clients: ['checks'],
      clusters: ['host.ts', 'simulation.ts', 'faults', 'checks', 'clients'],
      life: [
        'core',
        'seeds.ts',
        'host.ts',
        'simulation.ts',
        'faults',
        'checks',
        'clients',
        'clusters',
      ],
      scenarios: [
        'core',
        'network',
        'host.ts',
        'simulation.ts',
        'faults',
        'checks',
        'clients',
        'clusters',
      ],
    },
    layers: [
      ['scenarios', 'life'],
      ['clusters'],
      ['clients'],
      ['faults', 'checks'],
      ['simulation.ts'],
      ['host.ts'],
      ['disk', 'network'],
      ['core', 'seeds.ts'],
    ],
  },
  admin: {
    mayImport: {
      'connection.ts': [],
      'admin-error.ts': [],
      brokers: ['connection.ts', 'admin-error.ts'],
      topics: ['connection.ts', 'admin-error.ts', 'brokers'],
      delayed: ['connection.ts', 'brokers'],
      users: ['admin-error.ts', 'brokers'],
      groups: ['connection.ts', 'admin-error.ts', 'brokers', 'topics', 'delayed'],
      transactions: ['connection.ts', 'admin-error.ts', 'brokers', 'topics'],
      messages: ['connection.ts', 'admin-error.ts', 'brokers', 'topics', 'groups'],
      'dead-letters': [
        'connection.ts',
        'admin-error.ts',
        'brokers',
        'topics',
        'groups',
        'messages',
      ],
    },
    layers: [
      ['dead-letters'],
      ['messages'],
      ['groups', 'transactions'],
      ['topics', 'delayed', 'users'],
      ['brokers'],
      ['connection.ts', 'admin-error.ts'],
    ],
  },
};

/** These folders may import every component through its door; only tests import them. */
export const beside: readonly string[] = ['simulation', 'test', 'bench', 'tools'];

/** Programs are run, not imported: they have no door. Tests of whole programs import files. */
export const programs: readonly string[] = ['cli'];

/** The only places that may use the machine without a `Runtime`, because they compose programs. */
export const machineUsers = ['runtime/node/', 'cli/', 'metrics/management.ts', 'operator/'];

/** TLS only works on connections that it is given, and uses nothing else of the machine. */
export const tlsFiles = 'remoting/tls-';

/** Packages of others and where each may be used: this table shows what a layer depends on. */
export const packages: Readonly<Record<string, readonly string[]>> = {
  '@node-rs/crc32': ['protocol/bytes/crc32.ts'],
  pino: ['runtime/node/'],
  'prom-client': ['metrics/exposition.ts', 'metrics/event-loop-delay.ts'],
  '@kubernetes/client-node': ['operator/kube/'],
  typebox: ['manifest/'],
  yaml: ['manifest/', 'operator/', 'cli/'],
  commander: ['cli/'],
  tar: ['broker/backup/tar.ts'],
};

export interface Source {
  /** Relative to the repository, with `/` as separator. */
  readonly path: string;
  readonly text: string;
}
