/** The `namesrv.conf` of a name server, from the fields of its NameServer. */
import type { NameServerSpec } from '../kinds/name-server.ts';
import { DATA_FOLDER } from './role-file.ts';
import { securityProperties } from './security.ts';

export const EXTERNAL_NAME_SERVER_PORT = 9877;

export function nameServerProperties(spec: NameServerSpec): Record<string, string> {
  return {
    ...spec.config,
    ...securityProperties(spec),
    ...(spec.external && externalProperties(spec.external)),
    kvConfigPath: `${DATA_FOLDER}/kvConfig.json`,
  };
}

function externalProperties({ brokers = [] }: NonNullable<NameServerSpec['external']>) {
  return {
    externalListenPort: String(EXTERNAL_NAME_SERVER_PORT),
    externalBrokerAddresses: brokers.map(({ name, address }) => `${name}=${address}`).join(';'),
  };
}
