/**
 * Gates: named conditions that a disruptive step waits for. The status lists every gate that blocks
 * the step and what the gate waits for. A person may skip a gate by its name.
 */
import { annotations, type Gate, gates } from '../../manifest/mod.ts';

export interface HeldGate {
  readonly gate: Gate;
  /** What the gate waits for. */
  readonly message: string;
}

/** The gate that blocks while a person has paused changes. */
export function pauseGates(isPaused: boolean): HeldGate[] {
  if (!isPaused) return [];
  return [{ gate: 'NotPaused', message: `the annotation ${annotations.paused.name} is set` }];
}

/** The gates that the annotation `gantrymq.io/skip-gates` names. */
export function skippedGates(
  written: Readonly<Record<string, string>> | undefined,
): ReadonlySet<Gate> {
  const names = (written?.[annotations.skipGates.name] ?? '').split(',').map((name) => name.trim());
  return new Set(names.filter((name): name is Gate => Object.hasOwn(gates, name)));
}

/** Parses the comma-separated names in an annotation. */
export function listedNames(text: string | undefined): ReadonlySet<string> {
  return new Set((text ?? '').split(',').map((name) => name.trim()));
}
