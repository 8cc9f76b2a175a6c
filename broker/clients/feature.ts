/** Heartbeats, the members of groups, and their locks of queues. */

import { bufferBytesMaxOf } from '../../network/remoting/mod.ts';
import type { Timer } from '../../runtime/mod.ts';
import type { Sharing } from '../kernel/hooks.ts';
import type { Kernel } from '../kernel/kernel.ts';
import { type ClientParts, clientHandlers, watchClients } from './client-handlers.ts';
import { oneVersion } from './consumer-versions.ts';
import { MemberMemory } from './member-memory.ts';

/** The broker allows one queue lock for every 2 KiB of its memory. A lock itself needs far less. */
const MEMORY_PER_LOCK = 2048;

export function openClients(kernel: Kernel): Sharing<ClientParts> {
  const memory = new MemberMemory({ ...kernel, bytesMax: bufferBytesMaxOf(kernel.runtime.disk) });
  const clients: ClientParts = {
    ...kernel,
    memory,
    locksMax: Math.floor(kernel.memoryBytes / MEMORY_PER_LOCK),
    versions: kernel.features.answer('consumerVersions') ?? oneVersion(kernel.consumers),
    tableLimits: kernel.findLimits().tables,
  };
  let sweep: Timer | undefined;
  return {
    shared: clients,
    handlers: clientHandlers(clients),
    services: {
      serving: { start: () => void (sweep = watchClients(clients)), stop: () => sweep?.cancel() },
    },
    onConnectionClosed: (connection) => memory.forget(connection),
  };
}
