/**
 * A compacted topic. However much of the log has expired, the master shows the newest acknowledged
 * message of every key, at its offset, and no key that was deleted.
 */
import { PROPERTY, parseProperties } from '../../../../protocol/mod.ts';
import type { GroupClient } from '../group-client.ts';
import type { Complain, Connect, Model } from './model.ts';
import { readQueue } from './queue-model.ts';

const TOPIC = 'prices';
/** It gets one message, so the log soon has none of it. */
const IDLE = 'idle';
const HOT_KEYS = 5;

export class KeyModel implements Model {
  isSending = true;
  /** The messages that the master had at the last audit. */
  kept = 0;
  readonly #complain: Complain;
  /** Of the acknowledged messages, by offset. */
  readonly #bodies = new Map<number, string>();
  /** The highest acknowledged offset of each key. */
  readonly #newest = new Map<string, number>();
  /** Keys for which a tombstone was sent; they get no more values. */
  readonly #deleted = new Set<string>();
  #count = 0;

  constructor(complain: Complain) {
    this.#complain = complain;
  }

  get worked(): number {
    return this.#bodies.size;
  }

  async start(connect: Connect): Promise<void> {
    const client = connect();
    for (const topic of [TOPIC, IDLE]) {
      await client.createTopic(topic, '+cleanup.policy=COMPACTION');
    }
    while ((await client.send(IDLE, IDLE, 'KEYS\u0001only')) === undefined);
    void this.#send(client);
  }

  async audit(client: GroupClient): Promise<void> {
    const newest = new Map(this.#newest);
    const shown = await readQueue(client, TOPIC, 0);
    for (const [index, { body, offset }] of shown.entries()) {
      if (offset <= (shown[index - 1]?.offset ?? -1)) this.#complain(`${offset} is late`);
      if (body !== (this.#bodies.get(offset) ?? body)) this.#complain(`${offset} has changed`);
    }
    const last = new Map(
      shown.map(({ offset, properties }) => [
        parseProperties(properties).get(PROPERTY.KEYS),
        offset,
      ]),
    );
    for (const [key, offset] of newest) {
      const found = last.get(key);
      if (found === undefined ? this.#deleted.has(key) : found >= offset) continue;
      this.#complain(`${key} was at ${offset}, and is now at ${found}`);
    }
    if ((await readQueue(client, IDLE, 0)).at(-1)?.body !== IDLE) {
      this.#complain('the idle topic is empty');
    }
    this.kept = shown.length;
  }

  async #send(client: GroupClient): Promise<void> {
    const { random } = client.runtime;
    const rare: string[] = [];
    for (;;) {
      await client.pause(60);
      if (!this.isSending) continue;
      const kind = random.below(20);
      const deleted = kind === 0 ? rare.shift() : undefined;
      const key = deleted ?? (kind < 4 ? `rare ${this.#count}` : `hot ${random.below(HOT_KEYS)}`);
      const body = deleted === undefined ? `${this.#count++} `.padEnd(random.below(600), '.') : '';
      if (deleted === undefined && kind < 4) rare.push(key);
      if (deleted !== undefined) this.#deleted.add(key);
      const offset = await client.send(TOPIC, body, `KEYS\u0001${key}\u0002`);
      if (offset === undefined) continue;
      this.#bodies.set(offset, body);
      this.#newest.set(key, Math.max(offset, this.#newest.get(key) ?? 0));
    }
  }
}
