/**
 * Handles signals to a role that is still starting. The first process of a container gets only the
 * signals that it has a handler for. Without a handler, a pod that is deleted during its start would
 * stay until its grace period ends. A starting role has nothing to finish, so the process exits at
 * once.
 */
import { exitCodes } from '../runtime/command/mod.ts';

const signals = ['SIGTERM', 'SIGINT'] as const;

export function endOnSignals(): void {
  for (const signal of signals) process.on(signal, end);
}

/** Replaces the immediate exit with `answer`, which shuts the process down cleanly. */
export function answerSignals(answer: (signal: NodeJS.Signals) => void): void {
  // Add the new handler first: without a handler, Node drops a signal that has just arrived.
  for (const signal of signals) process.on(signal, answer);
  for (const signal of signals) process.off(signal, end);
}

function end(): void {
  process.exit(exitCodes.Done.code);
}
