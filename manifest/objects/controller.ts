/** The Kubernetes objects of a `Controller`. Pure. */
import type { Controller } from '../kinds/controller.ts';
import { controllerProperties, peerId } from '../role-files/controller-conf.ts';
import { everyKeyRestarts } from '../role-files/key-table.ts';
import { restartHash } from '../role-files/role-file.ts';
import type { Rendered } from './kubernetes.ts';
import { type Owner, selectorOf } from './labels.ts';
import type { Role } from './pod-template.ts';
import { spreadingOf } from './spread.ts';
import {
  configMap,
  disruptionBudget,
  headlessService,
  metadataOf,
  podAddresses,
  type ServerShape,
  serviceAccount,
  statefulSet,
} from './workload.ts';

export const CONTROLLER_PORT = 9878;
export const CONTROLLER_FILE = 'controller.conf';

/** Kubernetes writes the ordinal of each pod of a StatefulSet into this label. */
export const POD_INDEX_LABEL = 'apps.kubernetes.io/pod-index';

export const POD_INDEX = {
  name: 'POD_INDEX',
  valueFrom: { fieldRef: { fieldPath: `metadata.labels['${POD_INDEX_LABEL}']` } },
};

/** `version` is the operator's version. It is used if the spec names no version. */
export function controllerObjects(
  controller: Controller,
  version: string,
  shape: ServerShape = {},
): Rendered[] {
  const { metadata, spec } = controller;
  const { keys = everyKeyRestarts } = shape;
  const properties =
    shape.properties ?? controllerProperties(controller, controllerAddresses(controller));
  const name = controllerName(controller);
  const owner: Owner = { component: 'controller', metadata, version: spec.version ?? version };
  const role: Role = {
    owner,
    spec,
    file: { name: CONTROLLER_FILE, configMap: name },
    restartHash: restartHash(properties, keys),
    listenPort: CONTROLLER_PORT,
    assignments: [`controllerDLegerSelfId=${peerId('$(POD_INDEX)')}`],
    env: [POD_INDEX],
    serviceAccount: name,
    spreading: spreadingOf(spec.spread, { group: selectorOf(owner) }),
  };
  return [
    serviceAccount(metadataOf(owner, name)),
    configMap(role, properties),
    headlessService(role, name),
    // Allow one eviction, because a quorum of three or five survives the loss of one controller.
    disruptionBudget(role, name, 1),
    statefulSet(role, {
      name,
      serviceName: name,
      replicas: spec.replicas,
      claimTemplates: shape.claimTemplates,
    }),
  ];
}

export function controllerAddresses(controller: Controller): string[] {
  const { metadata, spec } = controller;
  const name = controllerName(controller);
  const { replicas } = spec;
  return podAddresses(metadata, { name, serviceName: name, replicas, port: CONTROLLER_PORT });
}

export function controllerName({ metadata }: Controller): string {
  return `${metadata.name}-controller`;
}
