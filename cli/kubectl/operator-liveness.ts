/**
 * Checks whether the operator that maintains a status is still running. Each object names the lease
 * of its operator, and the operator renews that lease every two seconds.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { annotations } from '../../manifest/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import type { Kubectl } from './kubectl.ts';
import type { KubeObject } from './objects.ts';

export type OperatorLiveness =
  | { readonly state: 'Runs'; readonly lease: string }
  /** No operator has updated the status since the time `since`. */
  | { readonly state: 'Gone'; readonly lease: string; readonly since: string }
  | { readonly state: 'Unknown'; readonly lease: string | null; readonly why: string };

/** An operator that has not renewed its lease for this long is considered stopped. */
const GONE_MS = 30_000;
/** A running operator renews its lease within this time. */
const RENEWED_MS = 6_000;

interface Lease {
  readonly spec?: { readonly renewTime?: string | null };
}

interface Clock {
  now(): number;
  sleep(durationMs: number): Promise<unknown>;
}

const CLOCK: Clock = { now: Date.now, sleep };

/** Reads the lease of each operator once. */
export class OperatorLeases {
  readonly #kubectl: Kubectl;
  readonly #clock: Clock;
  readonly #known = new Map<string, Promise<OperatorLiveness>>();

  constructor(kubectl: Kubectl, clock = CLOCK) {
    this.#kubectl = kubectl;
    this.#clock = clock;
  }

  of({ metadata }: KubeObject): Promise<OperatorLiveness> {
    const lease = metadata.annotations?.[annotations.operator.name];
    if (lease === undefined) {
      const why = 'no operator with a lease has marked the object as its own';
      return Promise.resolve({ state: 'Unknown', lease: null, why });
    }
    const liveness = this.#known.get(lease) ?? this.#check(lease);
    this.#known.set(lease, liveness);
    return liveness;
  }

  async #check(lease: string): Promise<OperatorLiveness> {
    const renewed = await this.#findRenewal(lease);
    if (typeof renewed !== 'string') return { state: 'Unknown', lease, why: renewed.why };
    const ageMs = this.#clock.now() - Date.parse(renewed);
    if (ageMs >= 0 && ageMs <= GONE_MS) return { state: 'Runs', lease };
    // The lease looks stale, but the two clocks may differ. So wait and see whether it is renewed.
    await this.#clock.sleep(RENEWED_MS);
    const again = await this.#findRenewal(lease);
    if (typeof again !== 'string') return { state: 'Unknown', lease, why: again.why };
    return again === renewed
      ? { state: 'Gone', lease, since: new Date(renewed).toISOString() }
      : { state: 'Runs', lease };
  }

  async #findRenewal(lease: string): Promise<string | { readonly why: string }> {
    const [namespace = '', name = '', ...more] = lease.split('/');
    if (![namespace, name].every(isName) || more.length > 0) {
      return { why: `the annotation ${annotations.operator.name} names no lease` };
    }
    try {
      const args = ['get', 'leases.coordination.k8s.io', name, `--namespace=${namespace}`];
      const { spec } = JSON.parse(await this.#kubectl.run([...args, '--output=json'])) as Lease;
      const renewed = spec?.renewTime ?? '';
      return Number.isNaN(Date.parse(renewed)) ? { why: 'its lease has no renewTime' } : renewed;
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      if (error.exit === 'NotFound') return { why: 'its lease is gone, and probably it too' };
      if (error.exit === 'Rejected') return { why: 'you have no right to read its lease' };
      throw error;
    }
  }
}

function isName(text: string): boolean {
  return /^[a-z0-9][-.a-z0-9]*$/.test(text);
}

export function livenessText(liveness: OperatorLiveness, nowMs: number): string | undefined {
  switch (liveness.state) {
    case 'Runs':
      return undefined;
    case 'Gone':
      return `nobody has kept it current since ${liveness.since} (${durationText(nowMs - Date.parse(liveness.since))} ago): the operator "${liveness.lease}" does not run`;
    case 'Unknown':
      return liveness.lease === null
        ? `its age is unknown: ${liveness.why}`
        : `its age is unknown: ${liveness.why} ("${liveness.lease}")`;
  }
}

const UNITS: readonly (readonly [unit: string, ms: number])[] = [
  ['days', 86_400_000],
  ['hours', 3_600_000],
  ['minutes', 60_000],
];

function durationText(durationMs: number): string {
  const [unit, ms] = UNITS.find((one) => durationMs >= 2 * one[1]) ?? ['seconds', 1000];
  return `${Math.max(0, Math.floor(durationMs / ms))} ${unit}`;
}
