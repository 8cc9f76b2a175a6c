/**
 * Idempotent messages are sent repeatedly to one broker with faults. In the end each is stored
 * once.
 */

import { unmetDemands } from '../checks/liveness.ts';
import { brokenPromises } from '../checks/lost-messages.ts';
import { readAll } from '../clients/clients.ts';
import { IdempotentProducer } from '../clients/idempotent-producer.ts';
import { brokerProgram, SMALL_FILES } from '../clusters/servers.ts';
import { forbidGlobals } from '../core/forbidden-globals.ts';
import { isExpected } from '../faults/expected-exits.ts';
import { injectFaults } from '../faults/fault-injector.ts';
import type { Trouble } from '../faults/faults.ts';
import { Simulation } from '../simulation.ts';

const BROKER = 'broker:10911';
const QUEUES = 3;
const LIMIT_MS = 20_000;

export interface RepeatsOutcome {
  readonly broken: readonly string[];
  readonly acknowledged: number;
  readonly repeats: number;
  readonly lines: readonly string[];
}

export async function repeatsAndCrash(
  seed: number,
  flush: 'SYNC_FLUSH' | 'ASYNC_FLUSH',
  kind: Trouble,
  client: IdempotentProducer = new IdempotentProducer(),
): Promise<RepeatsOutcome> {
  using _ = forbidGlobals();
  const simulation = new Simulation(seed, { eventsATurn: 64 });
  const broker = simulation.host('broker', { mayDieOf: isExpected });
  const settings = [`flushDiskType=${flush}`, ...SMALL_FILES, 'cleanFileForciblyEnable=false'];
  broker.start(brokerProgram(broker, settings));
  const producer = simulation.host('producer');
  producer.start((runtime) => {
    client.start(runtime, { brokers: [BROKER], queues: QUEUES, senders: 4 });
  });
  await injectFaults({
    simulation,
    host: broker,
    peers: ['producer'],
    always: [kind],
    sometimes: ['full disk', 'slow disk', 'reset', 'pause', 'partition'],
    durationMs: 5000,
  });
  if (!broker.isRunning) broker.restart();
  client.isOver = true;
  const taken = { what: 'every message is taken in the end', isMet: () => client.isDone };
  const stuck = await unmetDemands(simulation, [taken], LIMIT_MS);
  const reader = simulation.host('reader').boot();
  const queues = Array.from({ length: QUEUES }, (_queue, id) => readAll(reader, BROKER, id));
  const stored = (await simulation.settle(Promise.all(queues))).flat();
  const { acknowledged, repeats } = client;
  return {
    broken: [
      ...stuck,
      ...client.complaints(stored),
      ...brokenPromises({ stored, acknowledged, seen: [] }),
    ],
    acknowledged: acknowledged.length,
    repeats,
    lines: simulation.history.lines,
  };
}
