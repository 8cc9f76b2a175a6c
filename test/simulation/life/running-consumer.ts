/** A consumer of one queue that keeps its offset wherever it connects, as RocketMQ's push consumer does. */
import { decodeRecords, PULL_FLAG, responseCodes } from '../../../protocol/mod.ts';
import { type GroupClient, pullOf, pushHeartbeatOf } from './group-client.ts';

export const MESSAGE_MODELS = ['CLUSTERING', 'BROADCASTING'] as const;

export interface Membership {
  readonly topic: string;
  readonly group: string;
  readonly clientId: string;
  readonly messageModel: (typeof MESSAGE_MODELS)[number];
}

export class RunningConsumer {
  readonly membership: Membership;
  /** The bodies, with repeats. */
  readonly consumed: string[] = [];
  client: GroupClient;
  #pulled: { readonly offset: number; readonly body: string }[] = [];
  #next = 0;
  /** What it commits, or writes to its file. Only a reset lowers it. */
  #stored = 0;

  constructor(client: GroupClient, membership: Membership) {
    this.client = client;
    this.membership = membership;
  }

  async beat(): Promise<void> {
    const { clientId, group, messageModel, topic } = this.membership;
    const heartbeat = pushHeartbeatOf(clientId, group, [topic], messageModel);
    await this.client.ask('HEART_BEAT', {}, heartbeat);
  }

  /** Resolves with whether it is at the end; undefined if the broker refuses. */
  async pull(maxMsgNums = 3): Promise<boolean | undefined> {
    const { group, topic } = this.membership;
    const commits = this.#isClustering && this.#stored > 0;
    const sysFlag = PULL_FLAG.subscription | (commits ? PULL_FLAG.commitOffset : 0);
    const pull = { ...pullOf(topic, this.#next, group), maxMsgNums, sysFlag };
    const answer = await this.client.ask('PULL_MESSAGE', { ...pull, commitOffset: this.#stored });
    if (answer?.fields['nextBeginOffset'] === undefined) return undefined;
    for (const { body } of decodeRecords(answer.body)) {
      this.#pulled.push({ offset: this.#next++, body: String(body) });
    }
    this.#next = Number(answer.fields['nextBeginOffset']);
    if (answer.code === responseCodes.PULL_OFFSET_MOVED) this.#startAt(this.#next);
    return answer.code === responseCodes.PULL_NOT_FOUND;
  }

  consume(): void {
    for (const { body, offset } of this.#pulled.splice(0)) {
      this.consumed.push(body);
      this.#stored = Math.max(this.#stored, offset + 1);
    }
  }

  async commit(): Promise<void> {
    if (!this.#isClustering) return;
    await this.client.ask('UPDATE_CONSUMER_OFFSET', { ...this.#place, commitOffset: this.#stored });
  }

  /** Begins again from the offset of its group, or from its file. */
  async restart(): Promise<void> {
    const answer = this.#isClustering
      ? await this.client.ask('QUERY_CONSUMER_OFFSET', this.#place)
      : undefined;
    this.#startAt(Number(answer?.fields['offset'] ?? this.#stored));
  }

  /** Resolves with undefined if the broker refuses. */
  async catchUp(): Promise<true | undefined> {
    await this.beat();
    for (;;) {
      this.consume();
      const isAtEnd = await this.pull(32);
      if (isAtEnd !== false) return isAtEnd;
    }
  }

  get #isClustering(): boolean {
    return this.membership.messageModel === 'CLUSTERING';
  }

  get #place() {
    return { consumerGroup: this.membership.group, topic: this.membership.topic, queueId: 0 };
  }

  #startAt(offset: number): void {
    this.#next = this.#stored = offset;
    this.#pulled = [];
  }
}
