/** The keys of `controller.conf` that are not options here. `broker.ts` explains the lists. */
import type { Elsewhere } from '../schema.ts';
import { everyKey, guideKeys } from './every-key.ts';
import { tlsElsewhere } from './tls.ts';

export const controllerElsewhere: Elsewhere = {
  ignored: [...everyKey, ...guideKeys, 'isProcessReadEvent'],
  refused: tlsElsewhere,
};
