/**
 * Faults of today's design, which docs/internals/known-gaps.md lists for users. A life may show them.
 * Each row excuses as little as it can, from the history alone, and names a seed that shows it. Once
 * that seed stops showing it, a test fails, and the row must go.
 */
import { type Rule, type Violation } from '../../history/checker.ts';
import { type History, type Message } from '../../history/history.ts';

interface KnownFault {
  /** Absent if lives show it too seldom. Then `known-faults.test.ts` shows it. */
  readonly seed?: number;
  readonly rules: readonly Rule[];
  readonly explains: (violation: Violation, history: History) => boolean;
}

/** A frozen server may wake up, and an election may end, this long after its fault. */
const SETTLE_MS = 10_000;

const table = {
  'the Node producer stores a message twice if its answer is lost': {
    seed: 6050,
    rules: ['twice'],
    explains: ({ messages }, history) =>
      isSentBy(messages, 'node') && messages.every((it) => isSentInDisturbance(history, it)),
  },
} as const satisfies Record<string, KnownFault>;

export type KnownFaultName = keyof typeof table;
export const knownFaults: Readonly<Record<KnownFaultName, KnownFault>> = table;

export function findKnownFault(violation: Violation, history: History): KnownFaultName | undefined {
  return (Object.keys(knownFaults) as KnownFaultName[]).find((name) => {
    const { rules, explains } = knownFaults[name];
    return rules.includes(violation.rule) && explains(violation, history);
  });
}

function isSentInDisturbance(history: History, { send, acknowledged, refused }: Message): boolean {
  const answerMs = (acknowledged ?? refused)?.atMs ?? Infinity;
  return history
    .all('disturbed')
    .some((it) => !it.isHarmless && it.askedMs <= answerMs && send.atMs < it.atMs + SETTLE_MS);
}

function isSentBy([message]: readonly Message[], kind: string): boolean {
  return message?.send.client.startsWith(`${kind}#`) ?? false;
}
