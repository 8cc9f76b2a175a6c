/**
 * How much time the operator adds to a change of the groups, if pods start and stop at once. Tests on a
 * real Kubernetes wait far longer than the operator needs, so they cannot see a pass that comes late.
 */
import { expect, test } from 'vitest';
import { BROKER_KEYS, ScaledCluster } from '../../../../test/fakes/operator/scaled-cluster.ts';
import type { Reconciler } from '../../../kube/mod.ts';
import { brokerSetReconciler } from '../reconciler.ts';

const reconciler = brokerSetReconciler(BROKER_KEYS);

interface Pass {
  readonly tookMs: number;
  /** Until the workers would start the next pass: at once if an object of the set has changed. */
  readonly waitMs: number;
  readonly isReady: boolean;
}

test('the operator adds a group within 2.1 s, and removes an empty one within 0.1 s', () => {
  let timed: Reconciler<never>['reconcile'] | undefined;
  const reconcile: Reconciler<never>['reconcile'] = (object, context) =>
    timed?.(object, context) ?? reconciler.reconcile(object, context);
  return ScaledCluster.run({ ...reconciler, reconcile }, [], async (it) => {
    const { kube, simulation } = it;
    const passes: Pass[] = [];
    timed = async (object, context) => {
      const writeCount = kube.writes.length;
      const startMs = simulation.nowMs;
      const outcome = await reconciler.reconcile(object, context);
      const hasChanged = kube.writes.slice(writeCount).some((one) => !one.startsWith('status'));
      passes.push({
        tookMs: simulation.nowMs - startMs,
        waitMs: hasChanged ? 0 : (outcome.requeueAfterMs ?? Infinity),
        isReady: it.statusOf().phase === 'Ready',
      });
      return outcome;
    };
    const msToScale = async (groups: number): Promise<number> => {
      await it.scale(groups);
      expect(await it.writable()).toHaveLength(groups);
      const busy = passes.splice(0).filter(({ isReady }) => !isReady);
      expect(busy).not.toEqual([]);
      return busy.reduce((sum, { tookMs, waitMs }) => sum + tookMs + waitMs, 0);
    };
    await it.putTopic('orders');
    expect(await msToScale(2)).toBeLessThan(2100);
    expect(await msToScale(1)).toBeLessThan(100);
  });
});
