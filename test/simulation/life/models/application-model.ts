/**
 * Applications with real clients and default options, behind a name server and a proxy. They write a
 * history, which the checker of histories judges.
 */
import { sleep } from '../../../../runtime/mod.ts';
import type { Access } from '../../../applications/client.ts';
import {
  type ConsumerName,
  consumerKinds,
  type ProducerKind,
  type ProducerName,
  producerKinds,
  type TopicType,
} from '../../../applications/clients.ts';
import { startReceiving } from '../../../applications/receiving.ts';
import { Sending } from '../../../applications/sending.ts';
import { check, describeViolations, findOpenDebts, STUCK_MS } from '../../../history/checker.ts';
import type { Event, Write } from '../../../history/events.ts';
import { History } from '../../../history/history.ts';
import { shuffled } from '../../core/prng.ts';
import type { GroupClient } from '../group-client.ts';
import type { Stage } from '../stage.ts';
import type { Connect, Model } from './model.ts';

const TYPES: readonly TopicType[] = ['NORMAL', 'FIFO', 'DELAY', 'TRANSACTION'];
const TOPICS = 2;
const QUEUES = 2;
const PAUSE_MS = 300;
const RETRY_MS = 500;

export class ApplicationModel implements Model {
  readonly patienceMs = STUCK_MS;
  readonly #stage: Stage;
  readonly #access: Access;
  readonly #events: Event[] = [];
  readonly #sendings: Sending[] = [];
  /** What each sender had got acknowledged at the end of the last round. */
  #counts: number[] = [];
  #rounds = 0;
  #state: 'sending' | 'stopping' | 'stopped' = 'sending';

  constructor(stage: Stage) {
    const { cluster } = stage;
    this.#stage = stage;
    this.#access = {
      runtime: cluster.addHost('applications').boot(),
      ...cluster.startProxy(),
      credentials: cluster.admin,
    };
  }

  /** In a round, each sender gets an acknowledgement. */
  get worked(): number {
    const counts = this.#sendings.map(({ acknowledged }) => acknowledged);
    if (counts.length === TOPICS && counts.every((it, at) => it > (this.#counts[at] ?? 0))) {
      this.#counts = counts;
      this.#rounds++;
    }
    return this.#rounds;
  }

  get isSending(): boolean {
    return this.#state === 'sending';
  }

  set isSending(isSending: boolean) {
    if (isSending === this.isSending) return;
    this.#state = isSending ? 'sending' : 'stopping';
    if (isSending) for (const sending of this.#sendings) sending.start();
    else void this.#stop();
  }

  get isDrained(): boolean {
    return this.#state === 'stopped' && findOpenDebts(new History(this.#events)).length === 0;
  }

  async start(connect: Connect): Promise<void> {
    const client = connect();
    for (const type of shuffled(this.#stage.cluster.simulation.prng, TYPES).slice(0, TOPICS)) {
      await client.createTopic(topicOf(type), `+message.type=${type}`, QUEUES);
      void this.#startConsumers(connect(), type).then(() => this.#startProducer(type));
    }
  }

  finish(): void {
    const [violation] = describeViolations(check(this.#events));
    if (violation !== undefined) this.#stage.complain(violation);
  }

  readonly #write: Write = (happening) => {
    const { simulation } = this.#stage.cluster;
    this.#events.push({ ...happening, atMs: this.#access.runtime.clock.wallMs() });
    simulation.history.add(`${simulation.nowMs / 1000} ${JSON.stringify(happening)}`);
  };

  async #startConsumers(client: GroupClient, type: TopicType): Promise<void> {
    const { prng } = this.#stage.cluster.simulation;
    const kind = prng.pick(Object.keys(consumerKinds) as ConsumerName[]);
    const { choosesStart, orderedBy } = consumerKinds[kind];
    const isOrdered = type === 'FIFO' && orderedBy !== 'nobody';
    const group = `${kind}-of-${topicOf(type)}`;
    await client.createGroup(group, { consumeMessageOrderly: isOrdered && orderedBy === 'group' });
    const from = choosesStart ? 'first' : 'last';
    const members = Array.from({ length: prng.between(1, 2) }, (_, index) => {
      const member = `${group}#${index}`;
      const plan = { kind, group, member, topic: topicOf(type), from, isOrdered } as const;
      return this.#insist(() =>
        startReceiving(this.#access, { ...plan, isMoody: true }, this.#write),
      );
    });
    await Promise.all(members);
  }

  async #startProducer(type: TopicType): Promise<void> {
    const kinds = Object.entries<ProducerKind>(producerKinds) as [ProducerName, ProducerKind][];
    const [kind, { isOnceIn, start }] = this.#stage.cluster.simulation.prng.pick(
      kinds.filter(([, it]) => it.types.includes(type)),
    );
    const topic = topicOf(type);
    const client = await this.#insist(async () => start(this.#access, topic));
    const plan = {
      name: `${kind}-of-${topic}`,
      topic,
      pauseMs: PAUSE_MS,
      keys: type === 'FIFO' ? 3 : undefined,
      delayMsMax: type === 'DELAY' ? 3000 : undefined,
      // A broker that ends while it delivers delayed messages may repeat them.
      isOnce: isOnceIn === 'all' && type !== 'DELAY',
    };
    this.#sendings.push(new Sending(this.#access.runtime, client, plan, this.#write).start());
  }

  /** A client cannot start before the name server knows its topic. */
  async #insist<T>(start: () => Promise<T>): Promise<T> {
    for (;;) {
      const started = await start().catch(() => undefined);
      if (started !== undefined) return started;
      await sleep(this.#access.runtime.clock, RETRY_MS);
    }
  }

  async #stop(): Promise<void> {
    await Promise.all(this.#sendings.map((sending) => sending.stop()));
    this.#state = 'stopped';
  }
}

function topicOf(type: TopicType): string {
  return `shop-${type.toLowerCase()}`;
}
