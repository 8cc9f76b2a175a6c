/** A broker that only shows and changes its settings, and takes its time for that. */

import { dispatcher, RemotingServer } from '../../../network/remoting/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { formatAnswer } from '../../../runtime/config/mod.ts';
import { type Runtime, sleep } from '../../../runtime/mod.ts';

export const BROKER = '127.0.0.1:10911';

export function slowBroker(runtime: Runtime, delayMs: () => number): Promise<RemotingServer> {
  const body = Buffer.from(formatAnswer([['brokerName', 'slow']]));
  const serving = dispatcher(runtime, brokerRequests, {
    GET_BROKER_CONFIG: () => sleep(runtime.clock, delayMs()).then(() => ({ body })),
    UPDATE_BROKER_CONFIG: () => sleep(runtime.clock, delayMs()).then(() => ({})),
  });
  const address = { host: '127.0.0.1', port: 10_911 };
  return RemotingServer.listen(runtime, { address }, { dispatcher: serving });
}
