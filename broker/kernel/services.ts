/**
 * The order in which a broker's services start. They stop in the reverse order. A feature puts its
 * services into the named stages.
 *
 * Nothing is lost if the process is killed while it stops: a clean stop only shortens the next start.
 * The store and the ports are opened before the services start, because opening them takes time and
 * can fail.
 */
import { sleep } from '../../runtime/mod.ts';
import type { Service, Stage } from './hooks.ts';
import type { Kernel } from './kernel.ts';

const ANSWERS_WAIT_MS = 1000;
const ANSWERS_POLL_MS = 2;

export function servicesOf(kernel: Kernel): Service[] {
  const { admission, config, features, intake, journal, logTables, metadata } = kernel;
  const { otherBrokers, registration, replication, role, server, store } = kernel;
  const stage = (name: Stage): Service[] =>
    features.all('services').flatMap((services) => services[name] ?? []);
  return [
    // Further ports stop last, so that they can relay clients to the master until the very end.
    ...stage('ports'),
    { stop: () => store.close(() => replication.noteCleanStop()) },
    { stop: () => replication.close() },
    { stop: () => otherBrokers.close() },
    {
      start() {
        metadata.settle();
        metadata.start(config.flushConsumerOffsetInterval);
      },
      stop: () => void metadata.stop(),
    },
    journal,
    // Files that a master needs. Their last save may wait until the store has synced.
    ...stage('files'),
    logTables,
    // Stops before the services above. Otherwise a request could change a table that is already saved,
    // or use a closed client.
    { stop: () => server.close() },
    // Work that needs no role. It still sees what happens while the services below stop.
    ...stage('background'),
    { stop: () => intake.stop() },
    // Serves the clients that the master sends here. It does so until `role` has stopped.
    ...stage('redirected'),
    // Runs the services of a master or of a slave.
    role,
    // Stops before `role`, because `role` disconnects the slaves, and pending sends still need them.
    { stop: () => waitForAnswers(kernel) },
    ...stage('lastAnswers'),
    { start: () => replication.start(), stop: () => replication.stop() },
    // Stops early, so that the broker leaves the routes and clients use other brokers. With elections,
    // the first master starts it, because a broker without a role must not be in a route.
    {
      start: () => (replication.hasRole ? registration.start() : undefined),
      stop: () => registration.stop(),
    },
    // These stop before the steps that wait for others. So their clients get an answer at once, and
    // they store no new messages that `waitForAnswers` would have to wait for.
    ...stage('serving'),
    // Stops before them, so that the broker refuses new messages and the held requests that they wake.
    { stop: () => admission.stop() },
    // The first step of a stop: a master hands over its role while everything still works.
    { stop: () => replication.handOverToStop() },
  ];
}

/** Starts all services in one turn. Returns the function that stops them. */
export function startServices(services: readonly Service[]): () => Promise<void> {
  for (const service of services) service.start?.();
  return async () => {
    for (const service of services.toReversed()) {
      // Do not await a synchronous stop, because that would let other code run before the next stop.
      const stopping = service.stop?.();
      if (stopping !== undefined) await stopping;
    }
  };
}

/** Waits until all senders of stored messages are answered, which may need a sync. */
async function waitForAnswers(kernel: Kernel): Promise<void> {
  const { clock, features, intake, journal, logTables, store } = kernel;
  store.flusher.hurry();
  const isBusy = (): boolean =>
    features.all('isBusy').some((isFeatureBusy) => isFeatureBusy()) ||
    intake.waiting > 0 ||
    logTables.hasWaiters ||
    !journal.isFlushed;
  const untilMs = clock.monotonicMs() + ANSWERS_WAIT_MS;
  while (isBusy() && clock.monotonicMs() < untilMs) await sleep(clock, ANSWERS_POLL_MS);
}
