/**
 * Which kinds of add-ons this Kubernetes has. The answer is cached for half a minute, because every
 * cluster needs it; add-ons that are installed later are found after that.
 */
import type { Context, Resource } from '../kube/mod.ts';

const KEPT_MS = 30_000;

export class ServedKinds {
  /** Keyed by the resource's plural name. Bounded by the add-on kinds in the table of resources. */
  readonly #known = new Map<string, { readonly isServed: boolean; readonly sinceMs: number }>();

  /** Throws a `KubeError` if the API server cannot answer. */
  async has(resource: Resource, { client, clock }: Pick<Context, 'client' | 'clock'>) {
    const known = this.#known.get(resource.plural);
    if (known !== undefined && clock.monotonicMs() - known.sinceMs < KEPT_MS) return known.isServed;
    const isServed = await client.serves(resource);
    this.#known.set(resource.plural, { isServed, sinceMs: clock.monotonicMs() });
    return isServed;
  }
}
