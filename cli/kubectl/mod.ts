export { type ClusterView, clusterView, type WorkProgress } from './cluster-view.ts';
export {
  drainProgress,
  requireNewestGroup,
  requireSet,
  type SetState,
  scaling,
} from './drain-plan.ts';
export { exitOf, findKubectl, type Kubectl, type KubectlOptions } from './kubectl.ts';
export { chosenPods, followLogs, type PodChoice, readLog } from './logs.ts';
export {
  annotate,
  type BrokerSetObject,
  type ClusterObject,
  type ComponentObject,
  containerOf,
  isReady,
  type LiveCluster,
  listClusters,
  listPods,
  NO_CLUSTER,
  type PodObject,
  requireCluster,
} from './objects.ts';
export { livenessText, OperatorLeases, type OperatorLiveness } from './operator-liveness.ts';
export { redact } from './report/redaction.ts';
export { collectReport } from './report/report.ts';
export { fetchRestartProgress, restartProgress } from './restart-progress.ts';
export { setStorageVersion } from './storage-version.ts';
