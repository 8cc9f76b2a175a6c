/** The `rmq-proxy.json` of a proxy, from the fields of its Proxy. */
import { type Proxy, type ProxySpec, proxyAddress, proxyClusterName } from '../kinds/proxy.ts';
import type { Properties } from './key-table.ts';
import { TLS_FOLDER } from './role-file.ts';

export function proxyProperties(proxy: Proxy, nameServers: readonly string[]): Properties {
  return {
    rocketMQClusterName: proxyClusterName(proxy),
    ...proxy.spec.config,
    namesrvAddr: nameServers.join(';'),
    ...remotingAccess(proxy),
    ...tlsProperties(proxy.spec.tls),
  };
}

/** Routes name the Service, so that they stay valid when a pod is replaced. */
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
function tlsProperties({ mode, issuer, clientAuth }: ProxySpec['tls']): Properties {
  return {
    'tls.server.mode': mode.toLowerCase(),
    ...(issuer.secretName !== undefined && {
      tlsCertPath: `${TLS_FOLDER}/tls.crt`,
      tlsKeyPath: `${TLS_FOLDER}/tls.key`,
    }),
    ...(clientAuth !== 'None' && {
      'tls.server.need.client.auth': clientAuth === 'Required' ? 'require' : 'optional',
      'tls.server.authClient': 'true',
      'tls.server.trustCertPath': `${TLS_FOLDER}/ca.crt`,
    }),
  };
}
