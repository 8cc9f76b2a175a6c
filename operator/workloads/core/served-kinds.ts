/**
 * Finds out which kinds of add-ons are installed in Kubernetes. Every cluster needs the answer, so it
 * is cached for half a minute. A newly installed add-on is noticed after that time.
 */
import type { Context, Resource } from '../../kube/mod.ts';

type Served = Pick<Resource, 'apiVersion' | 'plural'>;

const KEPT_MS = 30_000;

export class ServedKinds {
  /** Keyed by API version and plural name. It has at most one entry for each kind of add-on. */
  readonly #known = new Map<string, { readonly isServed: boolean; readonly sinceMs: number }>();

  /** Whether the API server has the resource. Throws a `KubeError` if it cannot answer. */
  async has(resource: Served, { client, clock }: Pick<Context, 'client' | 'clock'>) {
    const key = `${resource.apiVersion} ${resource.plural}`;
    const known = this.#known.get(key);
    if (known !== undefined && clock.monotonicMs() - known.sinceMs < KEPT_MS) return known.isServed;
    const isServed = await client.serves(resource);
    this.#known.set(key, { isServed, sinceMs: clock.monotonicMs() });
    return isServed;
  }
}
