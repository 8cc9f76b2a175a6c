/** Producers, a consumer and a reader of one queue, which write a history. */
import { decodeRecords, formatProperty, responseCodes } from '../../protocol/mod.ts';
import type { Write } from '../history/events.ts';
import type { GroupClient } from '../simulation/life/group-client.ts';
import type { Connect } from '../simulation/life/models/model.ts';
import { readQueue } from '../simulation/life/models/queue-model.ts';

const TOPIC = 'listed';
const GROUP = 'followers';
const PLACE = { consumerGroup: GROUP, topic: TOPIC, queueId: 0 };
const SENDERS = 4;

export class QueueClients {
  /** While this is false, the producers wait. */
  isSending = false;
  readonly #write: Write;
  #count = 0;

  constructor(write: Write) {
    this.#write = write;
  }

  async start(connect: Connect): Promise<void> {
    const client = connect();
    await client.createTopic(TOPIC);
    await client.createGroup(GROUP);
    // The guarantees do not cover a group without a commit.
    await client.change('UPDATE_CONSUMER_OFFSET', { ...PLACE, commitOffset: 0 });
    this.#write({ type: 'subscribed', group: GROUP, member: GROUP, topic: TOPIC, from: 'first' });
    for (let sender = 0; sender < SENDERS; sender++) void this.#send(connect(), `sender${sender}`);
    void this.#consume(connect());
  }

  /** Reads the whole queue, and resolves with its ids. Call it while the producers wait. */
  async list(client: GroupClient): Promise<string[]> {
    const askedMs = performance.now();
    const ids = (await readQueue(client, TOPIC, 0)).map(({ offset, body, properties }, index) => {
      const sent = messageOf(idOf(body));
      const isWhole = body === sent.body && properties.includes(sent.properties);
      if (!isWhole || properties.includes('\0')) return 'torn message';
      return offset === index ? idOf(body) : `message of offset ${offset}`;
    });
    this.#write({ type: 'listed', topic: TOPIC, place: placeAt(0), askedMs, ids });
    return ids;
  }

  async #send(client: GroupClient, name: string): Promise<never> {
    for (;;) {
      await client.pause(20);
      if (!this.isSending) continue;
      const id = String(this.#count++);
      const { body, properties } = messageOf(id);
      this.#write({ type: 'send', id, client: name, topic: TOPIC });
      const offset = await client.send(TOPIC, body, properties);
      if (offset === undefined) this.#write({ type: 'refused', id });
      else this.#write({ type: 'acknowledged', id, place: placeAt(offset) });
    }
  }

  /**
   * After a failure it often comes back late, when new messages have the offsets of lost ones. It then
   * goes on from its own offset, which it may commit first, or from the commit like a new process.
   */
  async #consume(client: GroupClient): Promise<never> {
    const { random } = client.runtime;
    for (let offset = 0; ;) {
      if (random.below(2) === 0) {
        await client.ask('UPDATE_CONSUMER_OFFSET', { ...PLACE, commitOffset: offset });
      }
      const next = await this.#receive(client, offset);
      await client.pause(next === undefined ? 1000 : 10);
      offset = next ?? offset;
      if (next !== undefined || random.below(2) === 0) continue;
      const answer = await client.attempt('QUERY_CONSUMER_OFFSET', PLACE);
      offset = Number(answer?.fields['offset'] ?? offset);
    }
  }

  /** Resolves with the next offset; undefined after a failure. */
  async #receive(client: GroupClient, offset: number): Promise<number | undefined> {
    const answer = await client.pull(TOPIC, offset, GROUP);
    const records = answer?.code === responseCodes.SUCCESS ? decodeRecords(answer.body) : [];
    for (const { queueOffset, body } of records) {
      const id = idOf(body.toString());
      this.#write({ type: 'delivered', id, group: GROUP, place: placeAt(queueOffset) });
    }
    const next = answer?.fields['nextBeginOffset'];
    return next === undefined ? undefined : Number(next);
  }
}

/** Body and properties are long, so that the end of a page can be in either. */
function messageOf(id: string) {
  const note = formatProperty('note', id.padEnd((Number(id) * 131) % 1500, '-'));
  return {
    body: `${id} `.padEnd((Number(id) * 7919) % 2000, '.'),
    properties: formatProperty('KEYS', `key-${id}`) + note,
  };
}

function idOf(body: string): string {
  return String(Number.parseInt(body, 10));
}

function placeAt(offset: number) {
  return { brokerGroup: 'broker', queueId: 0, offset };
}
