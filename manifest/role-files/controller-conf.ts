/** The `controller.conf` of a quorum, from the fields of its Controller. */

import { type Controller, timeoutsOf } from '../kinds/controller.ts';
import { DATA_FOLDER } from './role-file.ts';
import { securityProperties } from './security.ts';
import { metricProperties } from './telemetry.ts';

/** `addresses` holds the address of every controller, by ordinal. */
export function controllerProperties(
  { metadata, spec }: Controller,
  addresses: readonly string[],
): Record<string, string> {
  const peers = addresses.map((address, ordinal) => `${peerId(ordinal)}-${address}`);
  return {
    electionMs: String(timeoutsOf(spec).electionMs),
    ...metricProperties(spec.telemetry),
    ...spec.config,
    ...securityProperties(spec),
    controllerDLegerGroup: metadata.name,
    controllerDLegerPeers: peers.join(';'),
    controllerStorePath: `${DATA_FOLDER}/controller`,
  };
}

/** The id of a controller in its quorum. It is not the pod's name, because RocketMQ allows no dash. */
export function peerId(ordinal: number | string): string {
  return `n${ordinal}`;
}
