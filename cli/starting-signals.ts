/**
 * Handles signals to a role that is still starting. The first process of a container gets only
 * signals that it has a handler for; without one, a pod deleted during its start would stay until
 * its grace period ends. A starting role has not promised anything yet, so the process ends at
 * once.
 */
import { exitCodes } from '../command/mod.ts';

const signals = ['SIGTERM', 'SIGINT'] as const;

export function endOnSignals(): void {
  for (const signal of signals) process.on(signal, end);
}

/** From now on `answer` stops the process in order. */
export function answerSignals(answer: (signal: NodeJS.Signals) => void): void {
  // Add the new handler first: without a handler, Node drops a signal that has just arrived.
  for (const signal of signals) process.on(signal, answer);
  for (const signal of signals) process.off(signal, end);
}

function end(): void {
  process.exit(exitCodes.Done.code);
}
