/** The keys of `namesrv.conf` that are not options here. `broker.ts` explains the lists. */
import type { Elsewhere } from '../schema.ts';
import { everyKey, guideKeys } from './every-key.ts';
import { atDefault } from './lists.ts';
import { tlsElsewhere } from './tls.ts';

const refused = tlsElsewhere;

const unsupported = {
  ...atDefault('routes are never asked of another environment', {
    clusterTest: 'false',
  }),
  ...atDefault('connections are made directly', {
    socksProxyConfig: '{}',
  }),
};

export const nameServerElsewhere: Elsewhere = {
  ignored: [...everyKey, ...guideKeys],
  refused,
  unsupported,
};
