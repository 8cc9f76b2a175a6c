/** Counts the pods that stay ready during a change, to check that it affects one at a time. */
import type { KubeApi, KubeObject } from './kube-api.ts';
import { Watched } from './kubelet/watched.ts';

/**
 * Watches the pods whose names contain `namePart` until the returned function is called, which
 * gives the fewest of them that were ready at one time.
 */
export async function fewestReady(
  api: KubeApi,
  namePart = '',
  namespace = 'default',
): Promise<() => number> {
  let fewest = Number.POSITIVE_INFINITY;
  const pods = new Watched(api, `/api/v1/namespaces/${namespace}/pods`, () => {
    const ready = pods.all().filter((pod) => pod.metadata.name.includes(namePart) && isReady(pod));
    fewest = Math.min(fewest, ready.length);
  });
  const stop = new AbortController();
  await pods.start(stop.signal);
  return () => {
    stop.abort();
    return fewest;
  };
}

export function isReady({ status }: KubeObject): boolean {
  const { conditions = [] } = (status ?? {}) as {
    conditions?: readonly { type: string; status: string }[];
  };
  return conditions.some((one) => one.type === 'Ready' && one.status === 'True');
}
