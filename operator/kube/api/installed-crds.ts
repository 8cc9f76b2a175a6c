/**
 * Checks whether the installed CRDs are older than the operator. The operator still works with them
 * as far as possible, but reports the missing fields and the remedy in the log, to probes and in
 * one event for each affected object.
 *
 * Every authenticated client may read the schemas of all kinds, so no Role is needed; where that is
 * forbidden, nothing is reported. The schemas are checked once a minute, and every few seconds
 * while they are too old.
 */
import type { KindName } from '../../../manifest/mod.ts';
import { type Clock, jittered, type Log, type Random, sleep } from '../../../runtime/mod.ts';
import { APPLY_CRDS, KubeError } from '../errors.ts';
import type { ApiServer } from './api-server.ts';
import { findDocumentPath, missingFields, OPENAPI_ROOT } from './crd-fields.ts';

export interface CrdParts {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly server: ApiServer;
}

/** Reports an outdated CRD on the affected objects. Returns false to be called again later. */
export type ReportOldCrd = (kind: KindName, message: string) => boolean;

const CHECK_MS = 60_000;
const CHECK_OLD_MS = 5_000;
const JITTER = 0.2;
const FIELDS_SHOWN = 5;

export class InstalledCrds {
  readonly #parts: CrdParts;
  readonly #version: string;
  readonly #report: ReportOldCrd;
  #path: string | undefined;
  /** For each kind with an outdated CRD, a description of the problem. */
  #older: ReadonlyMap<KindName, string> = new Map();
  readonly #reported = new Set<KindName>();

  constructor(parts: CrdParts, version: string, report: ReportOldCrd) {
    this.#parts = parts;
    this.#version = version;
    this.#report = report;
  }

  get problems(): readonly string[] {
    return [...this.#older.values()];
  }

  /** Resolves when `signal` is aborted. Any error that this method throws is a bug. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, random } = this.#parts;
    const isOver = (): boolean => signal.aborted;
    while (!isOver()) {
      try {
        await this.#check(signal);
      } catch (error) {
        if (isOver()) return;
        // Keep the last result if there is no answer or no permission.
        if (!(error instanceof KubeError)) throw error;
      }
      this.#reportAll();
      const lookMs = this.#older.size > 0 ? CHECK_OLD_MS : CHECK_MS;
      await sleep(clock, jittered(random, lookMs, JITTER), signal).catch(() => undefined);
    }
  }

  async #check(signal: AbortSignal): Promise<void> {
    const path = findDocumentPath(await this.#read(OPENAPI_ROOT, signal));
    if (path === undefined || path === this.#path) return;
    const missing = missingFields(await this.#read(path, signal));
    this.#path = path;
    this.#note(new Map([...missing].map(([kind, fields]) => [kind, this.#sentence(kind, fields)])));
  }

  #read(path: string, signal: AbortSignal): Promise<object> {
    return this.#parts.server.call({ method: 'GET', path, isRepeatable: true, signal });
  }

  #note(older: ReadonlyMap<KindName, string>): void {
    const { log } = this.#parts;
    for (const [kind, message] of older) {
      if (this.#older.get(kind) === message) continue;
      this.#reported.delete(kind);
      log.warn('CRD older than the operator', { kind, message });
    }
    for (const kind of this.#older.keys()) {
      if (!older.has(kind)) log.info('CRD current again', { kind });
    }
    this.#older = older;
  }

  #reportAll(): void {
    for (const [kind, message] of this.#older) {
      if (!this.#reported.has(kind) && this.#report(kind, message)) this.#reported.add(kind);
    }
  }

  #sentence(kind: KindName, fields: readonly string[]): string {
    const shown = fields.slice(0, FIELDS_SHOWN).join(', ');
    const more = fields.length > FIELDS_SHOWN ? ` and ${fields.length - FIELDS_SHOWN} more` : '';
    return `the CRD of ${kind} is older than the operator (${this.#version}) and lacks ${shown}${more}: ${APPLY_CRDS}`;
  }
}
