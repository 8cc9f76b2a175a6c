/**
 * The steps that replace a password or a CA without refusing any caller. First all servers learn the
 * new credential, then callers switch to it, and then the old credential is dropped. Pure.
 */
import { timeText } from '../kube/mod.ts';

export interface Rotation {
  readonly step: 'Announcing' | 'Retiring';
  readonly sinceMs: number;
}

/** The minimum duration of each step. */
export type StepDurations = Readonly<Record<Rotation['step'], number>>;

export interface RotationFacts {
  readonly nowMs: number;
  readonly durations: StepDurations;
  /** Whether all servers are running, and so have read the published Secrets. */
  readonly isHealthy: boolean;
}

export function isStepOver({ step, sinceMs }: Rotation, facts: RotationFacts): boolean {
  return facts.isHealthy && facts.nowMs >= sinceMs + facts.durations[step];
}

export function formatRotation({ step, sinceMs }: Rotation): string {
  return `${step} ${new Date(sinceMs).toISOString()}`;
}

export function parseRotation(text = ''): Rotation | undefined {
  const [step, since = ''] = text.split(' ');
  const sinceMs = Date.parse(since);
  const isValid = (step === 'Announcing' || step === 'Retiring') && !Number.isNaN(sinceMs);
  return isValid ? { step, sinceMs } : undefined;
}

export function rotationStatus(rotation: Rotation | undefined, durations: StepDurations) {
  if (rotation === undefined) return {};
  const { step, sinceMs } = rotation;
  return { rotation: { step, until: timeText(sinceMs + durations[step]) } };
}

/** The time until the next check: the end of the step, or a few seconds if the step is overdue. */
export function msUntilNextStep(rotation: Rotation | undefined, facts: RotationFacts): number {
  if (rotation === undefined) return Infinity;
  const leftMs = rotation.sinceMs + facts.durations[rotation.step] - facts.nowMs;
  return leftMs > 0 ? leftMs : OVERDUE_MS;
}

const OVERDUE_MS = 5000;
