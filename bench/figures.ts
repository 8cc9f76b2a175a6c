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

const SEND_GOALS = { rate: '≥ 4×', perCore: '≥ 60,000, ≥ 4×' };

export const figures = {
  ready: { title: 'start to first accepted send', unit: 'ms', digits: 0, wanted: '≤ 150 ms' },
  cold: rate('the first 3 seconds, 1 × 64'),
  idleResident: memory('memory idle, resident', '≤ 80 MiB'),
  idleAnonymous: memory('memory idle, anonymous'),
  send64: rate('send 1 × 64', '≥ 6×'),
  send64Cpu: cpu('  CPU a message', '≤ 0.2×'),
  send64P99: latency('  p99'),
  send256: rate('send 16 × 16', '≥ 6×'),
  send256Cpu: cpu('  CPU a message', '≤ 0.2×'),
  send256P99: latency('  p99'),
  binary64: rate('send 1 × 64, binary header'),
  binary256: rate('send 16 × 16, binary header'),
  open20Rate: rate('open loop 20,000/s: accepted'),
  open20P50: latency('  p50'),
  open20P99: latency('  p99'),
  open20P999: latency('  p99.9'),
  open20Cpu: cpu('  CPU a message', '≤ 0.35×'),
  open50Rate: rate('open loop 50,000/s: accepted'),
  open50P50: latency('  p50'),
  open50P99: latency('  p99', '≤ 1 ms'),
  open50P999: latency('  p99.9'),
  open50Cpu: cpu('  CPU a message'),
  pull: rate('pull of a backlog, 8 × 4', '≥ 5×'),
  pullCpu: cpu('  CPU a message'),
  clientPull: rate('pull of a backlog, Java client'),
  clientPullCores: { title: '  CPU of the client', unit: 'cores', digits: 2 },
  pushP50: latency('push end to end at 10,000/s: p50'),
  pushP99: latency('  p99', '≤ 1 ms'),
  pushCpu: cpu('  CPU a message, in and out'),
  tail: rate('800 consumers that wait, 500/s to 100 each: delivered'),
  tailP99: latency('  p99'),
  tailCpu: cpu('  CPU a delivery'),
  loadedResident: memory('memory loaded, resident'),
  loadedAnonymous: memory('memory loaded, anonymous'),
  sync64: rate('SYNC_FLUSH send 1 × 64'),
  sync64P99: latency('  p99'),
  sync256: rate('SYNC_FLUSH send 16 × 16'),
  sync256P99: latency('  p99'),
  client64: rate('Java client 1 × 64'),
  client64P99: latency('  p99'),
  client64Cpu: cpu('  CPU of the broker a message'),
  client256: rate('Java client 16 × 16'),
  client256P99: latency('  p99'),
  clientOpenP99: latency('Java client open loop 5,000/s: p99'),
  quorum64: rate('3 replicas, all acknowledge: send 1 × 64', '≥ 20×'),
  quorum64P50: latency('  p50'),
  quorum64Cpu: cpu('  CPU of the master a message'),
  async64: rate('3 replicas, the master acknowledges: send 1 × 64'),
  async64P50: latency('  p50'),
  async64Cpu: cpu('  CPU of the master a message'),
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
