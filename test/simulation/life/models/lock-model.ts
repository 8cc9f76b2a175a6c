/** A consumer that locks one queue after another, and a rival that must get none of them. */
import type { GroupClient } from '../group-client.ts';
import type { Complain, Connect, Model } from './model.ts';

const TOPIC = 'sequences';
const GROUP = 'lockers';
const QUEUES = 32;
/** A lock lasts a minute after its last renewal. */
const LOCK_MS = 50_000;

export class LockModel implements Model {
  worked = 0;
  isSending = true;
  readonly #complain: Complain;
  readonly #eraOf: () => number;
  /** By queue id. */
  readonly #held = new Map<number, { readonly untilMs: number; readonly era: number }>();

  /** Locks are promised only as long as `eraOf` returns the same. */
  constructor(complain: Complain, eraOf: () => number = () => 0) {
    this.#complain = complain;
    this.#eraOf = eraOf;
  }

  async start(connect: Connect): Promise<void> {
    const client = connect();
    await client.createTopic(TOPIC, '', QUEUES);
    await client.createGroup(GROUP);
    void this.#run(client);
  }

  async audit(client: GroupClient): Promise<void> {
    const { clock } = client.runtime;
    const held = new Map(this.#held);
    const isHeld = (queueId: number): boolean => {
      const { era, untilMs = 0 } = held.get(queueId) ?? {};
      return era === this.#eraOf() && clock.monotonicMs() < untilMs;
    };
    const granted = await lock(client, 'rival', [...held.keys()].filter(isHeld));
    if (granted.some(isHeld)) this.#complain(`${TOPIC}: a held lock is granted`);
    if (granted.length > 0) await client.change('UNLOCK_BATCH_MQ', {}, bodyOf('rival', granted));
  }

  async #run(client: GroupClient): Promise<never> {
    for (let count = 0; ; count++) {
      await client.pause(300);
      if (!this.isSending) continue;
      const terms = { untilMs: client.runtime.clock.monotonicMs() + LOCK_MS, era: this.#eraOf() };
      for (const queueId of await lock(client, 'holder', [count % QUEUES])) {
        this.#held.set(queueId, terms);
        this.worked++;
      }
      if (count % 3 === 0) await this.audit(client);
    }
  }
}

/** Resolves with the ids of the queues that the client has got. */
async function lock(client: GroupClient, clientId: string, ids: number[]): Promise<number[]> {
  const { body } = await client.change('LOCK_BATCH_MQ', {}, bodyOf(clientId, ids));
  const { lockOKMQSet } = JSON.parse(body.toString()) as { lockOKMQSet: { queueId: number }[] };
  return lockOKMQSet.map(({ queueId }) => queueId);
}

function bodyOf(clientId: string, ids: readonly number[]): string {
  const mqSet = ids.map((queueId) => ({ topic: TOPIC, brokerName: 'group', queueId }));
  return JSON.stringify({ consumerGroup: GROUP, clientId, mqSet });
}
