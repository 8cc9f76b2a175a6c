/** The Kubernetes objects of a `NameServer`. Pure. */
import type { NameServer } from '../kinds/name-server.ts';
import { everyKeyRestarts } from '../role-files/key-table.ts';
import { EXTERNAL_NAME_SERVER_PORT, nameServerProperties } from '../role-files/namesrv-conf.ts';
import { restartHash } from '../role-files/role-file.ts';
import type { Rendered } from './kubernetes.ts';
import { type Owner, selectorOf } from './labels.ts';
import type { Role } from './pod-template.ts';
import { spreadingOf } from './spread.ts';
import {
  clientService,
  configMap,
  disruptionBudget,
  headlessService,
  metadataOf,
  podAddresses,
  type ServerShape,
  serviceAccount,
  statefulSet,
} from './workload.ts';

export const NAME_SERVER_PORT = 9876;
export const NAME_SERVER_FILE = 'namesrv.conf';

/** `version` is the operator's version. It is used if the spec names no version. */
export function nameServerObjects(
  nameServer: NameServer,
  version: string,
  shape: ServerShape = {},
): Rendered[] {
  const { metadata, spec } = nameServer;
  const { properties = nameServerProperties(spec), keys = everyKeyRestarts } = shape;
  const name = workloadName(nameServer);
  const owner: Owner = { component: 'nameserver', metadata, version: spec.version ?? version };
  const role: Role = {
    owner,
    spec,
    file: { name: NAME_SERVER_FILE, configMap: name },
    restartHash: restartHash(properties, keys),
    listenPort: NAME_SERVER_PORT,
    morePorts: spec.external
      ? [{ name: 'external', containerPort: EXTERNAL_NAME_SERVER_PORT }]
      : [],
    assignments: [],
    env: [],
    serviceAccount: name,
    spreading: spreadingOf(spec.spread, { group: selectorOf(owner) }),
  };
  const serviceName = headlessName(nameServer);
  return [
    serviceAccount(metadataOf(owner, name)),
    configMap(role, properties),
    headlessService(role, serviceName),
    clientService(owner, name, spec.service, {
      name: 'remoting',
      port: NAME_SERVER_PORT,
      targetPort: 'remoting',
    }),
    disruptionBudget(role, name, 1),
    statefulSet(role, {
      name,
      serviceName,
      replicas: spec.replicas,
      claimTemplates: shape.claimTemplates,
    }),
  ];
}

export function nameServerAddresses(nameServer: NameServer): string[] {
  const { metadata, spec } = nameServer;
  return podAddresses(metadata, {
    name: workloadName(nameServer),
    serviceName: headlessName(nameServer),
    replicas: spec.replicas,
    port: NAME_SERVER_PORT,
  });
}

export function workloadName({ metadata }: NameServer): string {
  return `${metadata.name}-nameserver`;
}

function headlessName(nameServer: NameServer): string {
  return `${workloadName(nameServer)}-headless`;
}
