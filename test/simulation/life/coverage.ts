/** Counts what the lives of a campaign have met, and finds the pairs of feature and fault that none has. */
import { faults } from './faults/faults.ts';
import { overlaps } from './faults/overlaps.ts';
import { features } from './features.ts';
import type { LifeOutcome } from './life.ts';
import { existsIn, type ModeName } from './modes.ts';
import { atStandby, faultsOf, featuresOf, ROLLBACK } from './plan.ts';
import { SITE_FAULTS } from './site-plan.ts';

export class Coverage {
  readonly #hasEarlier: boolean;
  readonly #hasSites: boolean;
  readonly #counts = new Map<string, number>();

  constructor(hasEarlier: boolean, hasSites = false) {
    this.#hasSites = hasSites;
    this.#hasEarlier = hasEarlier;
  }

  /** A life with a violation has not checked everything, so it does not count. */
  add(life: Pick<LifeOutcome, 'features' | 'survived' | 'violation'>): void {
    if (life.violation !== undefined) return;
    for (const [mode, fault] of life.survived) {
      for (const feature of life.features) {
        this.#counts.set(`${mode}/${fault}/${feature}`, this.#countOf(mode, fault, feature) + 1);
      }
    }
  }

  /** The first line is a summary. */
  report(mode: ModeName): string[] {
    const names = [...faultsOf(mode), ...Object.keys(overlaps)];
    const ofPrimary: string[] = faultsOf(mode).filter((name) => faults[name].hasClients);
    const ofBoth = names.filter((name) => !ofPrimary.includes(name));
    if (this.#hasSites) names.push(...ofBoth.map(atStandby), ...SITE_FAULTS);
    if (this.#hasEarlier && existsIn(mode, faults[ROLLBACK])) names.push(ROLLBACK);
    const all = featuresOf(mode).filter((name) => !(this.#hasSites && features[name].isOfOneSite));
    let unmetPairs = 0;
    const lines = names.map((fault) => {
      const unmet = all.filter((feature) => this.#countOf(mode, fault, feature) === 0);
      const list = unmet.length === all.length ? 'any feature' : unmet.join(', ');
      unmetPairs += unmet.length;
      return `  ${this.#countOf(mode, fault, 'plain')} × ${fault}${list && `; never met: ${list}`}`;
    });
    const summary = `${mode}: ${unmetPairs} of ${names.length * all.length} pairs never met`;
    return [summary, ...lines, ...this.#impossibleIn(mode)];
  }

  #impossibleIn(mode: ModeName): string[] {
    const rows = [...Object.entries(features), ...Object.entries(faults)];
    const absent = rows.filter(([, row]) => !existsIn(mode, row));
    const lines = Array.from(
      Map.groupBy(absent, ([, { only }]) => only?.reason),
      ([reason, its]) => `  left out, because ${reason}: ${its.map(([name]) => name).join('; ')}`,
    );
    if (!this.#hasEarlier) lines.push(`  left out, because --earlier is not given: ${ROLLBACK}`);
    return lines;
  }

  #countOf(mode: ModeName, fault: string, feature: string): number {
    return this.#counts.get(`${mode}/${fault}/${feature}`) ?? 0;
  }
}
