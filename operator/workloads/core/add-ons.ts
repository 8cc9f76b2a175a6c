/** Add-ons of Kubernetes: which are installed, and what they say about our objects. */
import type { Context, KubeObject, Resource } from '../../kube/mod.ts';

// Finds out which kinds of add-ons are installed in Kubernetes. Every cluster needs the answer, so it
// is cached for half a minute. A newly installed add-on is noticed after that time.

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

// Reads the conditions that an add-on's controller writes on objects that we created.

export interface AddOnCondition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
  readonly observedGeneration?: number;
}

const WORDS_LENGTH_MAX = 700;

export function currentConditions(
  { metadata: { generation } }: KubeObject,
  all: readonly AddOnCondition[] = [],
): AddOnCondition[] {
  return all.filter(({ observedGeneration = generation }) => observedGeneration === generation);
}

export function wordsOf({ reason, message }: AddOnCondition): string {
  const words = [reason, message].filter(Boolean).join(': ');
  return words.replaceAll(/\s+/g, ' ').trim().slice(0, WORDS_LENGTH_MAX);
}
