// Tests a small application with a real broker: a retry, a dead letter and a timer of 30 minutes.
// Copy it into a project that has the package `gantry`, and run:
//
//   node --test orders.test.mjs
//
// The consumer warns about each failed charge. For Vitest, import `test` from 'vitest' instead.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Consumer, Producer } from 'gantry';
import { startTestCluster } from 'gantry/testing';

/** The application: it charges each order, and asks for a review half an hour later. */
function startShop({ nameServers, producer, charge }) {
  return Consumer.start({
    nameServers,
    group: 'billing',
    subscriptions: { orders: '*' },
    retriesMax: 2,
    async onMessage({ body }) {
      await charge(body.toString());
      await producer.send({ topic: 'reviews', body, deliverAt: Date.now() + 30 * 60_000 });
    },
  });
}

const bodies = (messages) => messages.map(({ body }) => body.toString());

await test('a failed charge is tried again, and only a paid order gets a review', async () => {
  await using cluster = await startTestCluster({
    topics: { orders: {}, reviews: { messageType: 'Delay' } },
  });
  const { nameServers } = cluster;
  const attempts = { tea: 0, coffee: 0 };
  const charge = (order) => {
    attempts[order]++;
    if (order === 'coffee' || attempts.tea === 1) throw new Error('The bank says no');
  };
  await using producer = Producer.start({ nameServers });
  await using _shop = await startShop({ nameServers, producer, charge });

  await producer.send({ topic: 'orders', body: 'tea' });
  await producer.send({ topic: 'orders', body: 'coffee' });

  // The first retry comes after 10 s.
  await cluster.advance('10s');
  assert.deepEqual(attempts, { tea: 2, coffee: 2 });

  // The second one comes 30 s later, and is the last.
  await cluster.advance('30s');
  assert.deepEqual(bodies(await cluster.deadLetters('billing')), ['coffee']);

  await cluster.advance('28m');
  assert.deepEqual(bodies(await cluster.messages('reviews')), []);
  await cluster.advance('2m');
  assert.deepEqual(bodies(await cluster.messages('reviews')), ['tea']);
});
