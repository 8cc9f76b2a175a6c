/** All objects of the components in a manifest file, with resolved references. Pure. */
import type { Metadata } from '../fields/metadata.ts';
import type { Reference } from '../fields/references.ts';
import { timeoutsOf } from '../kinds/controller.ts';
import { proxyNameServers } from '../kinds/proxy.ts';
import type { Components } from '../reading/manifest-file.ts';
import { proxyProperties } from '../role-files/proxy-json.ts';
import { brokerSetObjects } from './broker-set.ts';
import { controllerAddresses, controllerObjects } from './controller.ts';
import type { Rendered } from './kubernetes.ts';
import { nameServerAddresses, nameServerObjects } from './name-server.ts';
import { proxyObjects } from './proxy.ts';

export function componentObjects(components: Components, version: string): Rendered[] {
  const { nameServers, controllers, brokerSets, proxies } = components;
  const addresses = new Map([
    ...nameServers.map((one) => [idOf(one.kind, one.metadata), nameServerAddresses(one)] as const),
    ...controllers.map((one) => [idOf(one.kind, one.metadata), controllerAddresses(one)] as const),
  ]);
  const resolve = (
    kind: string,
    { namespace }: Metadata,
    { ref, addresses: outside = [] }: Reference,
  ) => (ref && addresses.get(idOf(kind, { namespace, name: ref.name }))) ?? outside;
  return [
    ...nameServers.flatMap((nameServer) => nameServerObjects(nameServer, version)),
    ...controllers.flatMap((controller) => controllerObjects(controller, version)),
    ...brokerSets.flatMap((brokerSet) => {
      const { metadata, spec } = brokerSet;
      const own = controllers.find(
        (one) =>
          one.metadata.namespace === metadata.namespace &&
          one.metadata.name === spec.controllers?.ref?.name,
      );
      return brokerSetObjects(brokerSet, {
        version,
        heartbeatMs: own && timeoutsOf(own.spec).heartbeatMs,
        nameServers: resolve('NameServer', metadata, spec.nameServers),
        controllers: resolve('Controller', metadata, spec.controllers ?? {}),
      });
    }),
    ...proxies.flatMap((proxy) => {
      const found = resolve('NameServer', proxy.metadata, proxyNameServers(proxy.spec));
      return proxyObjects(proxy, version, proxyProperties(proxy, found));
    }),
  ];
}

function idOf(kind: string, { namespace, name }: Pick<Metadata, 'namespace' | 'name'>): string {
  return `${kind}/${namespace}/${name}`;
}
