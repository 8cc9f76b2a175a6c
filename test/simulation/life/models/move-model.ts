/**
 * The clients of all features use the address of the group, and the master moves them to itself. One
 * more producer begins at a slave again and again, and does not wait for answers while it is moved.
 * Its messages are stored once, and in their order.
 */
import { sleep } from '../../../../runtime/mod.ts';
import { BalancedPath, HEARTBEAT_MS } from '../balanced-path.ts';
import type { GroupClient } from '../group-client.ts';
import type { Stage } from '../stage.ts';
import { type Connect, type Model, repeat } from './model.ts';
import { QueueModel } from './queue-model.ts';

const TOPIC = 'moves';
/** These sends span the time in which the master holds requests back. */
const BURST = { sends: 5, gapMs: 9 };

export class MoveModel implements Model {
  isSending = true;
  isDrained = true;
  readonly #stage: Stage;
  readonly #queue: QueueModel;
  readonly #paths: BalancedPath[] = [];
  #count = 0;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#queue = new QueueModel(TOPIC, stage.complain);
  }

  /** The moves of all clients. */
  get worked(): number {
    return this.#paths.reduce((sum, { moves }) => sum + moves, 0);
  }

  equip(client: GroupClient): void {
    const path = new BalancedPath(this.#stage.cluster, client, `client${this.#paths.length}`);
    this.#paths.push(path);
    client.path = path;
  }

  async start(connect: Connect): Promise<void> {
    const client = connect();
    await client.createTopic(TOPIC);
    void repeat(client, 20, () => this.#move(client));
  }

  audit(client: GroupClient): Promise<void> {
    return this.#queue.audit(client);
  }

  onExpiry(): void {
    this.#queue.onExpiry();
  }

  finish(): void {
    const { repeats } = this.#queue;
    if (repeats > 0) this.#stage.complain(`${repeats} ${TOPIC} are stored twice`);
  }

  async #move(client: GroupClient): Promise<void> {
    const { cluster } = this.#stage;
    const master = cluster.brokers.findIndex((host) => cluster.brokerOn(host)?.role.isMaster);
    if (master < 0) return;
    (client.path as BalancedPath).restartAt(master + cluster.size - 1);
    if ((await client.ask('GET_MAX_OFFSET', { topic: TOPIC, queueId: 0 })) === undefined) return;
    await sleep(client.runtime.clock, HEARTBEAT_MS);
    if (!this.isSending) return;
    this.isDrained = false;
    await this.#sendBurst(client);
    this.isDrained = true;
  }

  async #sendBurst(client: GroupClient): Promise<void> {
    const sends: Promise<number | undefined>[] = [];
    while (sends.length < BURST.sends) {
      sends.push(this.#send(client, `${TOPIC}-${this.#count++}`));
      await sleep(client.runtime.clock, BURST.gapMs);
    }
    const offsets = (await Promise.all(sends)).filter((offset) => offset !== undefined);
    if (offsets.some((offset, at) => offset <= (offsets[at - 1] ?? -1))) {
      this.#stage.complain(`${TOPIC} are stored in the order ${offsets.join(', ')}`);
    }
  }

  async #send(client: GroupClient, name: string): Promise<number | undefined> {
    const offset = await client.send(TOPIC, name);
    if (offset !== undefined) this.#queue.note(offset, name);
    return offset;
  }
}
