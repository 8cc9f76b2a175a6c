/**
 * The keys of name servers, controllers and containers that are not options here. `broker.ts`
 * explains the lists.
 */
import type { Elsewhere } from '../schema.ts';
import { everyKey, guideKeys } from './every-key.ts';
import { atDefault, tlsElsewhere } from './lists.ts';

const refused = tlsElsewhere;

const unsupported = {
  ...atDefault('routes are never asked of another environment', {
    clusterTest: 'false',
  }),
  ...atDefault('connections are made directly', {
    socksProxyConfig: '{}',
  }),
};

/** `namesrv.conf`. */
export const nameServerElsewhere: Elsewhere = {
  ignored: [...everyKey, ...guideKeys],
  refused,
  unsupported,
};

/** `controller.conf`. */
export const controllerElsewhere: Elsewhere = {
  ignored: [...everyKey, ...guideKeys, 'isProcessReadEvent'],
  refused: tlsElsewhere,
};

/** `broker-container.conf`. */
export const containerElsewhere: Elsewhere = {
  ignored: [...everyKey, ...guideKeys, 'brokerContainerIP', 'updateNamesrvAddrInterval'],
  refused: tlsElsewhere,
};
