/** The Kubernetes client and the machinery of reconcilers; other folders import from here. */

export { operatorMeter, timeCalls } from '../metrics.ts';
export { ApiServer } from './api-server.ts';
export { applyChild, sweep } from './apply.ts';
export { isBug } from './bug.ts';
export type { Cache, Caches } from './caches.ts';
export { canonicalHash } from './canonical-json.ts';
export type {
  ApplyOptions,
  KubeClient,
  ListOptions,
  PatchOptions,
  RemoveOptions,
} from './client.ts';
export { type Binding, kubeClient } from './client.ts';
export {
  type Condition,
  type Stall,
  type Stamp,
  stalledConditions,
  stampConditions,
  timeText,
} from './conditions.ts';
export { loadCredentials } from './credentials.ts';
export { ForeignObjectError, KubeError } from './errors.ts';
export type { EventFacts, Events } from './events.ts';
export type { Expectations } from './expectations.ts';
export { inParallel } from './in-parallel.ts';
export { findLabelSelector } from './label-selector.ts';
export {
  controllerOf,
  controllerReference,
  type Desired,
  type Key,
  type KubeObject,
  keyOf,
  keyText,
  type ObjectMeta,
  type OwnerReference,
} from './object.ts';
export type { Context, Follow, Outcome, Reconciler } from './reconciler.ts';
export { Reconcilers, type ReconcilersOptions } from './reconcilers.ts';
export { Reflector, type RestartCause } from './reflector.ts';
export {
  type Resource,
  resourceOf,
  resources,
  type Verb,
} from './resources.ts';
export { deepFreeze } from './slim-object.ts';
export { writeStatus } from './status.ts';
export { ALL, type Scope, Store } from './store.ts';
export { type ApiRequest, type ApiResponse, httpTransport, type Transport } from './transport.ts';
