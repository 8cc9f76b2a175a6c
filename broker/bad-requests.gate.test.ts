import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { brokerRequests, responseCodes } from '../protocol/mod.ts';
import { BROKER_AT, sendHeader, withBroker } from '../test/fakes/broker-world.ts';
import { oddRequests } from '../test/fakes/odd-requests.ts';

/** Requests that change settings are left out, because they would change the rest of the run. */
const requests = fc.array(oddRequests(brokerRequests, ['UPDATE_BROKER_CONFIG']), {
  minLength: 40,
  maxLength: 40,
});

test('any request is answered or refused, and none stops the broker', async () => {
  await fc.assert(
    fc.property(requests, async (asked) => {
      await withBroker([], async ({ client, ask }) => {
        await ask('SEND_MESSAGE', sendHeader(), Buffer.from('m'));
        for (const request of asked) {
          // A notice for another group ends the connection on purpose.
          const isNotice = request.code === brokerRequests.NOTIFY_BROKER_ROLE_CHANGED.code;
          if (isNotice && request.fields?.['brokerName'] !== undefined) continue;
          // As in RocketMQ, a producer that has not decided gets no answer.
          if (Number(request.fields?.['commitOrRollback']) === 0) {
            await client.notify(BROKER_AT, request);
            await ask('GET_MAX_OFFSET', { topic: 'orders', queueId: 0 });
            continue;
          }
          // A pull may wait as long as it requests.
          const answer = await client.call(BROKER_AT, request, { timeoutMs: 3_000_000_000 });
          expect(Object.values(responseCodes)).toContain(answer.code);
        }
      });
    }),
    { numRuns: 50, seed: -706_245_548 },
  );
});
