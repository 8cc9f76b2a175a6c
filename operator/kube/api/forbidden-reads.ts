/**
 * Caches refused reads for five minutes. Permissions change rarely, and an operator that may not read
 * nodes would otherwise request them with each reconcile. Only for cluster-wide resources, since Roles
 * differ between namespaces. The cache has at most one entry for each resource.
 */
import type { Clock } from '../../../runtime/mod.ts';
import { KubeError } from '../errors.ts';
import { collectionPath, type Resource } from '../objects/resources.ts';

const KEPT_MS = 300_000;

export class ForbiddenReads {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #kept = new Map<string, { readonly error: KubeError; readonly sinceMs: number }>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  find(resource: Resource): KubeError | undefined {
    const kept = this.#kept.get(collectionPath(resource));
    if (kept === undefined) return undefined;
    return this.#clock.monotonicMs() - kept.sinceMs < KEPT_MS ? kept.error : undefined;
  }

  note(resource: Resource, error: unknown): void {
    if (resource.scope !== 'Cluster') return;
    if (!(error instanceof KubeError) || error.status !== 403) return;
    this.#kept.set(collectionPath(resource), { error, sinceMs: this.#clock.monotonicMs() });
  }
}
