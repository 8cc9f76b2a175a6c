/**
 * NOTIFY_MIN_BROKER_ID_CHANGE: a name server reports that a broker of this group has come or gone. The
 * master may have changed, so this broker registers again. The answer names the master.
 */

import type { Handlers } from '../../../network/remoting/mod.ts';
import type { brokerRequests } from '../../../protocol/mod.ts';
import type { Registration } from './registration.ts';

export function memberHandlers(
  registration: Pick<Registration, 'askForMaster'>,
): Pick<Handlers<typeof brokerRequests>, 'NOTIFY_MIN_BROKER_ID_CHANGE'> {
  return {
    NOTIFY_MIN_BROKER_ID_CHANGE: () => {
      registration.askForMaster();
      return {};
    },
  };
}
