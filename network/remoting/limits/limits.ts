/** The limits of a server, from the memory and the open files that its process may use. */
import { counter, gauge, type Meter } from '../../../runtime/metrics/mod.ts';
import type { Disk } from '../../../runtime/mod.ts';
import { FRAME_BYTES_MAX } from '../frame-cutter.ts';

/** Even a small server takes this many connections, if its limit of open files allows it. */
const CONNECTIONS_MIN = 20_000;
/** Memory planned for each connection. An idle one uses a third of this, kernel memory included. */
const MEMORY_PER_CONNECTION = 16_384;
/** Memory planned for each TLS connection. An idle one uses a third of this. */
const MEMORY_PER_TLS_CONNECTION = 163_840;
/** Open files reserved for the store, replication, management port and outgoing calls. */
const RESERVED_FILES = 1024;
/** The minimum memory for buffers of a port that carries messages. */
export const BUFFER_BYTES_MIN = 4 * FRAME_BYTES_MAX;
/** For name servers and controllers, which have little memory. They read one full frame at a time. */
export const SMALL_BUFFER_BYTES = 3 * FRAME_BYTES_MAX;
const BUFFER_BYTES_MAX = 1024 * 1024 * 1024;
/** Share of memory for buffers. The rest is for the heap and for uncollected garbage. */
const MEMORY_SHARE = 1 / 8;

/** `fileShare` is the share of the unreserved open files that these connections may use. */
export function connectionsMaxOf(
  { memoryBytes, openFilesMax }: Pick<Disk, 'memoryBytes' | 'openFilesMax'>,
  fileShare = 1,
): number {
  const reserved = Math.min(RESERVED_FILES, Math.ceil(openFilesMax / 2));
  const byMemory = Math.max(CONNECTIONS_MIN, memoryBytes / MEMORY_PER_CONNECTION);
  return Math.floor(Math.min(byMemory, (openFilesMax - reserved) * fileShare));
}

export function tlsConnectionsMaxOf({ memoryBytes }: Pick<Disk, 'memoryBytes'>, share = 1): number {
  return Math.floor((memoryBytes * share) / MEMORY_PER_TLS_CONNECTION);
}

export function bufferBytesMaxOf({ memoryBytes }: Pick<Disk, 'memoryBytes'>): number {
  const share = Math.floor(memoryBytes * MEMORY_SHARE);
  return Math.max(BUFFER_BYTES_MIN, Math.min(BUFFER_BYTES_MAX, share));
}

export type DropReason = 'connections' | 'memory';

export interface LimitFacts {
  readonly bufferBytes: number;
  readonly dropped: Readonly<Record<DropReason, number>>;
}

export const limitMetrics = {
  gantry_remoting_buffer_bytes: gauge('Memory for unfinished requests and unsent answers.'),
  gantry_remoting_dropped_total: counter(
    'Connections that were closed or refused at a limit: `connections` or `memory`.',
    ['limit'],
  ),
} as const;

export function observeLimits(metrics: Meter<typeof limitMetrics>, facts: LimitFacts): void {
  metrics.gantry_remoting_buffer_bytes.observe(() => [{ labels: {}, value: facts.bufferBytes }]);
  metrics.gantry_remoting_dropped_total.observe(() =>
    Object.entries(facts.dropped).map(([limit, value]) => ({ labels: { limit }, value })),
  );
}
