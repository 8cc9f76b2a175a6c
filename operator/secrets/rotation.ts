/**
 * The steps in which a password or an authority is replaced, so that no caller is refused: first all
 * servers learn the new one, then callers change to it, and then the old one is dropped. Pure.
 */
import { timeText } from '../kube/mod.ts';

export interface Rotation {
  readonly step: 'Announcing' | 'Retiring';
  readonly sinceMs: number;
}

/** How long each step lasts at least. */
export type StepDurations = Readonly<Record<Rotation['step'], number>>;

export interface RotationFacts {
  readonly nowMs: number;
  readonly durations: StepDurations;
  /** Whether all servers run, so that they have read what was published. */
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

/** The rotation as a field of a status. */
export function rotationStatus(rotation: Rotation | undefined, durations: StepDurations) {
  if (rotation === undefined) return {};
  const { step, sinceMs } = rotation;
  return { rotation: { step, until: timeText(sinceMs + durations[step]) } };
}

/** When to look again: at the end of the step, and every few seconds while it is overdue. */
export function msUntilNextStep(rotation: Rotation | undefined, facts: RotationFacts): number {
  if (rotation === undefined) return Infinity;
  const leftMs = rotation.sinceMs + facts.durations[rotation.step] - facts.nowMs;
  return leftMs > 0 ? leftMs : OVERDUE_MS;
}

const OVERDUE_MS = 5000;
