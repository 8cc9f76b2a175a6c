/** The `rmq-proxy.json` of a proxy, from the fields of its Proxy. */

import { type Proxy, type ProxySpec, proxyAddress, proxyClusterName } from '../kinds/proxy.ts';
import type { Properties } from './key-table.ts';
import {
  authProperties,
  callProperties,
  listenerProperties,
  managementProperties,
  SECRET_FOLDERS,
} from './security.ts';
import { telemetryProperties } from './telemetry.ts';

export function proxyProperties(proxy: Proxy, nameServers: readonly string[]): Properties {
  return {
    rocketMQClusterName: proxyClusterName(proxy),
    ...telemetryProperties(proxy.spec.telemetry),
    ...proxy.spec.config,
    namesrvAddr: nameServers.join(';'),
    ...remotingAccess(proxy),
    ...tlsProperties(proxy.spec),
    ...authProperties(proxy.spec.auth),
  };
}

/** Advertises the Service's address in routes, so that routes stay valid when a pod is replaced. */
function remotingAccess(proxy: Proxy): Properties {
  const { enabled, advertised } = proxy.spec.listeners.remoting;
  const address = advertised ?? (enabled ? proxyAddress(proxy, 'remoting') : undefined);
  if (address === undefined) return {};
  const colon = address.lastIndexOf(':');
  return {
    remotingAccessAddr: address.slice(0, colon).replace(/^\[(.*)\]$/, '$1'),
    remotingAccessPort: address.slice(colon + 1),
  };
}

/** Without a Secret, each proxy makes a self-signed certificate when it starts. */
function tlsProperties(spec: ProxySpec): Properties {
  const { tls, brokerTls } = spec;
  return {
    ...listenerProperties(tls),
    ...(tls.issuer.secretName !== undefined && {
      tlsCertPath: `${SECRET_FOLDERS.tls}/tls.crt`,
      tlsKeyPath: `${SECRET_FOLDERS.tls}/tls.key`,
    }),
    ...(brokerTls !== undefined && {
      ...callProperties(brokerTls, SECRET_FOLDERS['broker-tls']),
      ...managementProperties(spec, brokerTls, SECRET_FOLDERS['broker-tls']),
    }),
  };
}
