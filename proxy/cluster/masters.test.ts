import { expect, test } from 'vitest';
import { RemoteRefusal } from '../../network/remoting/mod.ts';
import { responseCodes } from '../../protocol/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { Masters } from './masters.ts';

/** Name servers that name another master each time that they are asked. */
function changingNameServers() {
  let count = 0;
  const request = () => {
    const group = { cluster: 'c', brokerName: 'a', brokerAddrs: { 0: `master-${++count}:10911` } };
    const info = { brokerAddrTable: { a: group }, clusterAddrTable: { c: ['a'] } };
    return Promise.resolve({ body: Buffer.from(JSON.stringify(info)) });
  };
  return { request } as never;
}

test.each(['SERVICE_NOT_AVAILABLE', 'GO_AWAY', 'SLAVE_NOT_AVAILABLE'] as const)(
  'a call that a former master answers with %s goes to the new master',
  (name) =>
    simulated(1, async ({ clock }) => {
      const answer = { code: responseCodes[name], fields: {}, body: Buffer.alloc(0) };
      const refusal = new RemoteRefusal('end the transaction', answer as never);
      const served = await new Masters(clock, changingNameServers(), () => undefined).call(
        'a',
        (address) =>
          address === 'master-1:10911' ? Promise.reject(refusal) : Promise.resolve(address),
      );
      expect(served).toBe('master-2:10911');
    }),
);
