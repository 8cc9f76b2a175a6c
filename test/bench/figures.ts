/** Everything the benchmark measures: its name in the table, its unit, and its goal. */

export interface Figure {
  readonly title: string;
  readonly unit: string;
  readonly digits: number;
  /** The goal as text, relative to the Java broker or absolute. */
  readonly wanted?: string;
}

const rate = (title: string, wanted?: string): Figure => ({
  title,
  unit: 'msg/s',
  digits: 0,
  ...(wanted === undefined ? {} : { wanted }),
});
const latency = (title: string, wanted?: string): Figure => ({
  title,
  unit: 'ms',
  digits: 2,
  ...(wanted === undefined ? {} : { wanted }),
});
const cpu = (title: string, wanted?: string): Figure => ({
  title,
  unit: 'µs',
  digits: 2,
  ...(wanted === undefined ? {} : { wanted }),
});
const memory = (title: string, wanted?: string): Figure => ({
  title,
  unit: 'MiB',
  digits: 0,
  ...(wanted === undefined ? {} : { wanted }),
});

const share = (title: string, wanted?: string): Figure => ({
  title,
  unit: '×',
  digits: 2,
  ...(wanted === undefined ? {} : { wanted }),
});

type Used = `${'' | 'Main' | 'Master' | 'Busier' | 'Other'}Cpu` | 'WakeUps' | 'Calls';

/** What the servers use for a message of a load. */
function used<N extends string>(name: N, wanted?: string) {
  const rows = {
    [`${name}Cpu`]: cpu('  CPU a message', wanted),
    [`${name}MainCpu`]: cpu("    the master's main thread"),
    [`${name}MasterCpu`]: cpu('    the master'),
    [`${name}BusierCpu`]: cpu('    the busier replica'),
    [`${name}OtherCpu`]: cpu('    the other replica'),
    [`${name}WakeUps`]: { title: '  wake-ups', unit: '/msg', digits: 3 },
    [`${name}Calls`]: { title: '  system calls that read or write', unit: '/msg', digits: 2 },
  };
  return rows as Record<`${N}${Used}`, Figure>;
}

/** Figures of the same load while something else grows. */
function grown<N extends string>(name: N, title: string) {
  const rows = {
    [`${name}P99`]: latency(`${title}: p99 of 20,000/s`),
    [`${name}Max`]: latency('  the slowest'),
    [`${name}Cpu`]: cpu('  CPU a message'),
    [`${name}Memory`]: memory('  memory, anonymous'),
    [`${name}Rate`]: rate('  sends at full speed'),
    [`${name}Start`]: { title: '  start', unit: 'ms', digits: 0 },
  };
  return rows as Record<`${N}${'P99' | 'Max' | 'Cpu' | 'Memory' | 'Rate' | 'Start'}`, Figure>;
}

/** Figures of a load through the proxy. */
function proxied<N extends string>(name: N, title: string, wanted?: typeof SEND_GOALS) {
  const rows = {
    [name]: rate(title, wanted?.rate),
    [`${name}Cpu`]: cpu('  CPU a message, proxy'),
    [`${name}BothCpu`]: cpu('  CPU a message, proxy and broker'),
    [`${name}PerCore`]: rate('  per core of the proxy', wanted?.perCore),
  };
  return rows as Record<`${N}${'' | 'Cpu' | 'BothCpu' | 'PerCore'}`, Figure>;
}

/** Figures of sends at 1 × 64 and 16 × 16. */
function bothShapes<N extends string>(name: N, title: string, wanted?: string) {
  const rowsOf = (prefix: string, shape: string) => ({
    [prefix]: rate(`${title} ${shape}`, wanted),
    ...used(prefix),
    [`${prefix}P50`]: latency('  p50'),
    [`${prefix}P99`]: latency('  p99'),
  });
  const rows = { ...rowsOf(`${name}64`, '1 × 64'), ...rowsOf(`${name}256`, '16 × 16') };
  return rows as Record<`${N}${64 | 256}${'' | Used | 'P50' | 'P99'}`, Figure>;
}

const SEND_GOALS = { rate: '≥ 4×', perCore: '≥ 60,000, ≥ 4×' };

export const figures = {
  production: rate('production path, 16 × 16: end to end', '≥ 4×, 1.4× NATS'),
  ...used('production'),
  productionMemory: memory('  memory, anonymous, three servers'),
  productionGathered: rate('  with the default batches of the client'),
  productionGatheredCpu: cpu('    CPU a message'),
  paced: rate('production path at 10,000/s: accepted'),
  pacedP50: latency('  p50, send to consumer'),
  pacedP99: latency('  p99'),
  ...used('paced', '≤ 70 µs'),
  pacedTmpfs: rate('production path at 10,000/s on tmpfs: accepted'),
  pacedTmpfsP50: latency('  p50, send to consumer'),
  pacedTmpfsP99: latency('  p99', '≤ 0.33× NATS'),
  ...used('pacedTmpfs', '≤ 70 µs'),
  pacedGathering: rate('production path at 10,000/s, gathering for 3 ms: accepted'),
  pacedGatheringP50: latency('  p50, send to consumer'),
  pacedGatheringP99: latency('  p99'),
  ...used('pacedGathering', '≤ 70 µs'),
  hop: rate('production path through the slaves: end to end'),
  hopShare: share('  rate, relative to the direct path', '≥ 0.9'),
  hopCpuShare: share('  CPU a message, relative to the direct path'),
  hopP99: latency('  p99 at 10,000/s'),
  ready: { title: 'start to first accepted send', unit: 'ms', digits: 0, wanted: '≤ 150 ms' },
  cold: rate('the first 3 seconds, 1 × 64'),
  idleResident: memory('memory idle, resident', '≤ 80 MiB'),
  idleAnonymous: memory('memory idle, anonymous'),
  ...bothShapes('send', 'send', '≥ 6×, 2.5× NATS'),
  binary64: rate('send 1 × 64, binary header'),
  binary256: rate('send 16 × 16, binary header'),
  open20Rate: rate('open loop 20,000/s: accepted'),
  open20P50: latency('  p50'),
  open20P99: latency('  p99'),
  open20P999: latency('  p99.9'),
  open20Cpu: cpu('  CPU a message', '≤ 0.35×'),
  openTmpfs: rate('open loop 20,000/s on tmpfs: accepted'),
  openTmpfsP50: latency('  p50', '≤ 1.5× the prototype'),
  openTmpfsP99: latency('  p99'),
  openTmpfsWithin: { title: '  within 1 ms', unit: '%', digits: 2, wanted: '≥ 99.6 %' },
  ...used('openTmpfs'),
  open50Rate: rate('open loop 50,000/s: accepted'),
  open50P50: latency('  p50'),
  open50P99: latency('  p99', '≤ 1 ms'),
  open50P999: latency('  p99.9'),
  open50Cpu: cpu('  CPU a message'),
  pull: rate('pull of a backlog, 8 × 4', '≥ 2.5×'),
  pullCpu: cpu('  CPU a message'),
  clientPull: rate('pull of a backlog, Java client'),
  clientPullCores: { title: '  CPU of the client', unit: 'cores', digits: 2 },
  pushP50: latency('push end to end at 10,000/s: p50'),
  pushP99: latency('  p99', '≤ 1 ms'),
  pushCpu: cpu('  CPU a message, in and out'),
  tail: rate('800 consumers that wait, 500/s to 100 each: delivered'),
  tailP99: latency('  p99', '≤ 0.25×'),
  tailCpu: cpu('  CPU a delivery'),
  manyConnections: rate('send 1,000 × 1', '≥ 3×'),
  manyConnectionsCpu: cpu('  CPU a message'),
  fewTopics: rate('send 16 × 16 to 10 topics'),
  manyTopics: rate('send 16 × 16 to 10,000 topics'),
  manyTopicsShare: share('  relative to 10 topics', '≥ 0.8'),
  manyTopicsMax: latency('  the slowest'),
  loaded: rate('send 16 × 16 to waiting consumers: end to end'),
  loadedResident: memory('  peak memory, resident'),
  loadedAnonymous: memory('  peak memory, anonymous', '≤ 64 MiB'),
  batch32: rate('batches of 32'),
  batch32Cpu: cpu('  CPU a message', '≤ 2 µs, below Kafka'),
  batchLarge: rate('batches of 128 KiB'),
  batchLargeCpu: cpu('  CPU a message', '≤ 2 µs, below Kafka'),
  gathered: rate("a side's own client with its defaults: send", '≥ 100,000'),
  gatheredCpu: cpu('  CPU a message, broker'),
  gatheredClientCpu: cpu('  CPU a message, client'),
  ourConsumer: rate('our client: consuming a backlog', '≥ 300,000'),
  ourConsumerCpu: cpu('  CPU a message, client'),
  ...bothShapes('sync', 'SYNC_FLUSH send'),
  ...bothShapes('tls', 'TLS: send'),
  ...bothShapes('auth', 'authentication: send'),
  authPull: rate('authentication: pull of a backlog, 8 × 4'),
  authPullCpu: cpu('  CPU a message'),
  ...bothShapes('authTls', 'authentication and TLS: send', '≥ 4.5×'),
  byPassword: rate('TLS and a password: send 16 × 16'),
  byPasswordCpu: cpu('  CPU a message'),
  byToken: rate('TLS and a token: send 16 × 16'),
  byTokenCpu: cpu('  CPU a message'),
  byCertificate: rate('TLS and a certificate: send 16 × 16'),
  byCertificateCpu: cpu('  CPU a message'),
  client64: rate('Java client 1 × 64'),
  client64P99: latency('  p99'),
  client64Cpu: cpu('  CPU of the broker a message'),
  client256: rate('Java client 16 × 16'),
  client256P99: latency('  p99'),
  clientOpenP99: latency('Java client open loop 5,000/s: p99'),
  copy: { title: 'an empty replica copies the log', unit: 'MB/s', digits: 0, wanted: '≥ 600 MB/s' },
  copyCpu: cpu('  CPU a message, master and replica'),
  ...bothShapes('quorum', '3 copies, senders wait for replicas: send', '≥ 20×'),
  ...bothShapes('async', '3 copies, the master acknowledges: send'),
  quorumMax: latency('Quorum at 5,000/s: the slowest send'),
  quorumFrozenMax: latency('  with one replica frozen', '≤ 50 ms'),
  quorumSlowMax: latency('  with one replica slowed by 50 ms', '≤ 50 ms'),
  ...bothShapes('dledger', 'DLedger: send', '≥ 8×'),
  dledgerMemory: memory('  memory of the master, anonymous'),
  dledgerMax: latency('DLedger at 5,000/s: the slowest send'),
  dledgerFrozenMax: latency('  with one follower frozen', '≤ 50 ms'),
  delayed: rate('delayed by level, sent and delivered', '≥ 3×'),
  delayedCpu: cpu('  CPU a message'),
  timed: rate('delayed by timer, sent and delivered', '≥ 3×'),
  timedCpu: cpu('  CPU a message'),
  transactions: rate('transactions, committed and delivered', '≥ 3×'),
  transactionsCpu: cpu('  CPU a message'),
  pending: { title: 'timers that wait together', unit: 'messages', digits: 0 },
  pendingP50: latency('  how late they reach the consumer: p50'),
  pendingMax: latency('  the latest', '≤ 1 s'),
  pendingMemory: memory('  memory, anonymous'),
  filtered: rate('pull of a backlog through an SQL92 filter, 8 × 4', '≥ 3×'),
  filteredCpu: cpu('  CPU a message'),
  proxyResident: memory('proxy: memory idle, resident'),
  proxyAnonymous: memory('proxy: memory idle, anonymous'),
  ...proxied('grpc64', 'gRPC send 1 × 64', SEND_GOALS),
  ...proxied('grpc256', 'gRPC send 16 × 16', SEND_GOALS),
  grpcOpen: rate('gRPC open loop 10,000/s: accepted'),
  grpcOpenP50: latency('  p50'),
  grpcOpenP99: latency('  p99'),
  ...proxied('grpcReceive', 'gRPC receive and ack of a backlog, 4 × 2'),
  ...grown('topics10', '10 topics of 8 queues'),
  ...grown('topics1000', '1,000 topics'),
  ...grown('topics10000', '10,000 topics'),
  create: latency('a new topic beside 60,000 others: the slowest'),
  createBesideP99: latency('  5,000 sends/s beside it: p99'),
  createBesideMax: latency('  the slowest', '≤ 10 ms'),
  ...grown('connections10', '10 connections'),
  ...grown('connections1000', '1,000 connections'),
  ...grown('connections10000', '10,000 connections'),
  ...grown('stored1', '1 million messages stored'),
  ...grown('stored10', '10 million messages stored'),
  ...grown('stored100', '100 million messages stored'),
  backlog: rate('a backlog that is only on disk: pull of 8 consumers'),
  backlogDisk: rate('  the same bytes, read by dd'),
  backlogDirect: rate('  by dd past the page cache'),
  backlogBesideP99: latency('  p99 of 5,000 sends/s beside it'),
  backlogAloneP99: latency('  p99 of the same sends before'),
  ...grown('longFirst', 'long run, its first minute, in and out'),
  ...grown('longLast', 'long run, its last minute'),
} as const satisfies Readonly<Record<string, Figure>>;

export type FigureName = keyof typeof figures;
export type Figures = Partial<Record<FigureName, number>>;
