/** Messages of every kind on a broker or a broker group with faults. */

import { unmetDemands } from '../checks/liveness.ts';
import {
  type KindsOutcome,
  MessageKinds,
  OUTCOME_MS,
  SHORT_WAITS,
} from '../clients/message-kinds.ts';
import { ElectedGroup } from '../clusters/elected-group.ts';
import { brokerProgram, SMALL_FILES } from '../clusters/servers.ts';
import { isExpected } from '../faults/expected-exits.ts';
import { injectFaults, injectFaultsEverywhere } from '../faults/fault-injector.ts';
import type { Trouble } from '../faults/faults.ts';
import { Simulation } from '../simulation.ts';

const BROKER = 'broker:10911';
const LOAD = { senders: 4, pauseMs: 60 };
const DURATION_MS = 6000;
const LIMIT_MS = 20_000;

export interface Outcome extends KindsOutcome {
  /** Demands that were not met, each as a sentence. */
  readonly stuck: readonly string[];
  readonly lines: readonly string[];
}

/** One broker, which fails in the given way and perhaps in others. */
export async function crash(
  seed: number,
  flush: 'SYNC_FLUSH' | 'ASYNC_FLUSH',
  kind: Trouble,
): Promise<Outcome> {
  const simulation = new Simulation(seed, { eventsATurn: 64 });
  const broker = simulation.host('broker', { mayDieOf: isExpected });
  const settings = [
    `flushDiskType=${flush}`,
    ...SMALL_FILES,
    ...SHORT_WAITS,
    'flushConsumerOffsetInterval=700',
    'cleanFileForciblyEnable=false',
  ];
  broker.start(brokerProgram(broker, settings));
  const messages = new MessageKinds();
  const clients = simulation.host('clients');
  clients.start((runtime) => messages.start(runtime, { broker: BROKER, ...LOAD }));
  await injectFaults({
    simulation,
    host: broker,
    peers: ['clients'],
    always: [kind],
    sometimes: ['full disk', 'reset', 'pause'],
    durationMs: DURATION_MS,
  });
  messages.isOver = true;
  if (!broker.isRunning) broker.restart();
  await simulation.run(OUTCOME_MS);
  clients.kill();
  const reader = simulation.host('reader').boot();
  const outcome = await simulation.settle(messages.compare(reader, BROKER));
  return { ...outcome, stuck: [], lines: simulation.history.lines };
}

/** Three brokers; a new master must finish the work of the earlier ones. */
export async function failover(seed: number): Promise<Outcome> {
  const messages = new MessageKinds();
  const group = new ElectedGroup(seed, SHORT_WAITS, (runtime, broker) =>
    messages.start(runtime, { broker, ...LOAD }),
  );
  const { brokers, clients, simulation } = group;
  await simulation.run(3000);
  await injectFaultsEverywhere({
    simulation,
    hosts: brokers,
    clients: ['names'],
    always: ['kill'],
    sometimes: ['reset', 'pause', 'partition', 'slow disk'],
    durationMs: DURATION_MS,
  });
  messages.isOver = true;
  const stuck = await unmetDemands(simulation, group.agreement(), LIMIT_MS);
  await simulation.run(OUTCOME_MS);
  for (const client of clients) client.kill();
  const reader = simulation.host('reader').boot();
  const outcome = await simulation.settle(messages.compare(reader, group.master));
  return { ...outcome, stuck, lines: simulation.history.lines };
}
