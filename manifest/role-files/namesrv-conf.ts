/** The `namesrv.conf` of a name server, from the fields of its NameServer. */
import type { NameServerSpec } from '../kinds/name-server.ts';
import { DATA_FOLDER } from './role-file.ts';
import { securityProperties } from './security.ts';

export function nameServerProperties(spec: NameServerSpec): Record<string, string> {
  return {
    ...spec.config,
    ...securityProperties(spec),
    kvConfigPath: `${DATA_FOLDER}/kvConfig.json`,
  };
}
