/** The option about messages that are sent again. */
import { integer } from '../../../runtime/config/mod.ts';

export const idempotence = {
  idempotenceWindow: integer({
    fallback: 600_000,
    min: 1000,
    max: 2 ** 31 - 1,
    live: true,
    doc: 'Milliseconds for which a message that is sent again is recognised and not stored twice, if its topic or its sender asks for that, as the Node client and the proxy do for their own retries. An option of Gantry.',
  }),
} as const;
