/** A consumer reads at a primary that is cut off, and later at the promoted site. It skips nothing. */

import { Violation } from '../../checks/violation.ts';
import type { GroupClient } from '../group-client.ts';
import { MESSAGE_MODELS, RunningConsumer } from '../running-consumer.ts';
import type { World } from '../world.ts';

/** `client` reaches the former primary. Call the result when the other site serves. */
export async function readAhead({ cluster, stage }: World, client: GroupClient, topic: string) {
  const messageModel = cluster.simulation.prng.pick(MESSAGE_MODELS);
  const consumer = new RunningConsumer(client, {
    topic,
    group: topic,
    clientId: 'a',
    messageModel,
  });
  const sendAndRead = async (bodies: readonly string[]): Promise<void> => {
    for (const body of bodies) while ((await consumer.client.send(topic, body)) === undefined);
    await consumer.client.readFromMaster(() => consumer.catchUp());
    const skipped = bodies.find((body) => !consumer.consumed.includes(body));
    if (skipped) throw new Violation(`a ${messageModel} consumer that was ahead skips ${skipped}`);
  };
  await stage.complete('a consumer reads at the former primary', sendAndRead(['lost']));
  return (): Promise<void> => {
    consumer.client = stage.connect();
    return stage.complete('a consumer that is ahead reads on', sendAndRead(['first', 'second']));
  };
}
