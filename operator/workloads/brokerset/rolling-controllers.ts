/**
 * Brokers are replaced after their controllers. While the controllers elect a leader, a master cannot
 * change its SyncStateSet. If a replica stopped or joined then, the master would refuse messages.
 */
import type { BrokerSet, ControllerStatus } from '../../../manifest/mod.ts';
import { type Caches, type KubeObject, resources } from '../../kube/mod.ts';

interface LiveController extends KubeObject {
  readonly status?: ControllerStatus;
}

/**
 * Whether the controllers are in a rolling update. Returns false if that update is paused or has
 * failed, so that the brokers' own update does not wait for it.
 */
export function areControllersRolling({ metadata, spec }: BrokerSet, caches: Caches): boolean {
  const name = spec.controllers?.ref?.name;
  if (name === undefined) return false;
  const live = caches
    .of<LiveController>(resources.controllers)
    .find({ namespace: metadata.namespace, name });
  if (live?.status === undefined) return false;
  const { observedGeneration, conditions = [] } = live.status;
  if (conditions.some(({ type, status }) => type === 'Paused' && status === 'True')) return false;
  return (
    observedGeneration !== live.metadata.generation ||
    conditions.some(({ type, reason }) => type === 'Reconciling' && reason === 'RollingUpdate')
  );
}
