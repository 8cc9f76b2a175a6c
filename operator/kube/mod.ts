/** The Kubernetes client and the machinery of reconcilers; other folders import from here. */

export { operatorMeter, timeCalls } from '../metrics.ts';
export { ApiServer } from './api/api-server.ts';
export type {
  ApplyOptions,
  KubeClient,
  ListOptions,
  PatchOptions,
  RemoveOptions,
} from './api/client.ts';
export { type Binding, kubeClient } from './api/client.ts';
export type { EventFacts, Events } from './api/events.ts';
export {
  type ApiRequest,
  type ApiResponse,
  httpTransport,
  type Transport,
} from './api/transport.ts';
export type { Cache, Caches } from './cache/caches.ts';
export type { Expectations } from './cache/expectations.ts';
export { Reflector, type RestartCause } from './cache/reflector.ts';
export { ALL, type Scope, Store } from './cache/store.ts';
export { loadCredentials } from './credentials/discovery.ts';
export { BehindError, ForeignObjectError, isBug, KubeError } from './errors.ts';
export { canonicalHash, canonicalJson } from './objects/canonical-json.ts';
export {
  type Condition,
  type Stall,
  type Stamp,
  stalledConditions,
  stampConditions,
  timeText,
} from './objects/conditions.ts';
export { findLabelSelector } from './objects/label-selector.ts';
export {
  controllerOf,
  controllerReference,
  type Desired,
  HELD,
  type Key,
  type KubeObject,
  keyOf,
  keyText,
  type ObjectMeta,
  type OwnerReference,
} from './objects/object.ts';
export {
  type Resource,
  resourceOf,
  resources,
  type Verb,
} from './objects/resources.ts';
export { applyChild, isApplied, sweep } from './reconciling/apply.ts';
export { findDrift } from './reconciling/drift.ts';
export type { Context, Follow, Outcome, Reconciler } from './reconciling/reconciler.ts';
export { Reconcilers, type ReconcilersOptions } from './reconciling/reconcilers.ts';
export { writeStatus } from './reconciling/status.ts';
