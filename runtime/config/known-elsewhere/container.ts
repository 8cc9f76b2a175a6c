/** The `broker-container.conf` keys that are not options here. `broker.ts` explains the lists. */
import type { Elsewhere } from '../schema.ts';
import { everyKey, guideKeys } from './every-key.ts';
import { tlsElsewhere } from './tls.ts';

export const containerElsewhere: Elsewhere = {
  ignored: [...everyKey, ...guideKeys, 'brokerContainerIP', 'updateNamesrvAddrInterval'],
  refused: tlsElsewhere,
};
