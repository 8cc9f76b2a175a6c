/** One queue of a `JavaConsumer`. */
import {
  brokerRequests,
  decodeRecords,
  isRetryTopic,
  PULL_FLAG,
  parseProperties,
  responseCodes,
  type StoredMessage,
} from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import type { Handler, Membership } from './client.ts';
import type { JavaSession, Queue } from './java-session.ts';

export interface Subscription extends Membership {
  readonly version: number;
  readonly handle: Handler;
}

const SUSPEND_MS = 15_000;
const PULL_MS = 30_000;
const AFTER_FAILURE_MS = 3000;
/** If the broker does not take a failed message back, the handler gets it again after this time. */
const OWN_RETRY_MS = 5000;
const { PULL_NOT_FOUND, PULL_OFFSET_MOVED, PULL_RETRY_IMMEDIATELY, QUERY_NOT_FOUND } =
  responseCodes;

export class JavaPuller {
  readonly queue: Queue;
  isDropped = false;
  readonly #session: JavaSession;
  readonly #subscription: Subscription;
  /** The offsets of the messages that are not done. */
  readonly #open = new Set<number>();
  #next = 0;

  private constructor(session: JavaSession, subscription: Subscription, queue: Queue) {
    this.#session = session;
    this.#subscription = subscription;
    this.queue = queue;
  }

  static async start(session: JavaSession, subscription: Subscription, queue: Queue) {
    const puller = new JavaPuller(session, subscription, queue);
    puller.#next = await puller.#findStart();
    void puller.#run();
    return puller;
  }

  async commit(): Promise<void> {
    const header = { ...this.#place, commitOffset: this.#done };
    const row = brokerRequests.UPDATE_CONSUMER_OFFSET;
    await this.#session.remoting.request(this.#address, row, { header }).catch(() => undefined);
  }

  async drop(): Promise<void> {
    if (this.isDropped) return;
    this.isDropped = true;
    await this.commit();
  }

  get #address(): string {
    return this.#session.findBroker(this.queue.bname) ?? '';
  }

  get #place() {
    return { ...this.queue, consumerGroup: this.#subscription.group };
  }

  get #done(): number {
    return Math.min(this.#next, ...this.#open);
  }

  async #findStart(): Promise<number> {
    const { remoting } = this.#session;
    const saved = await remoting.request(this.#address, brokerRequests.QUERY_CONSUMER_OFFSET, {
      header: this.#place,
      outcomes: [QUERY_NOT_FOUND],
    });
    if (saved.code !== QUERY_NOT_FOUND) return saved.header.offset ?? 0;
    if (this.#subscription.from === 'first') return 0;
    const row = brokerRequests.GET_MAX_OFFSET;
    return (await remoting.request(this.#address, row, { header: this.queue })).header.offset ?? 0;
  }

  async #run(): Promise<void> {
    while (!this.isDropped) {
      await this.#pull().catch(() => sleep(this.#session.runtime.clock, AFTER_FAILURE_MS));
    }
  }

  async #pull(): Promise<void> {
    const header = {
      ...this.#place,
      queueOffset: this.#next,
      maxMsgNums: 32,
      sysFlag: PULL_FLAG.suspend | (this.#done > 0 ? PULL_FLAG.commitOffset : 0),
      commitOffset: this.#done,
      suspendTimeoutMillis: SUSPEND_MS,
      subVersion: this.#subscription.version,
      expressionType: 'TAG',
    };
    const outcomes = [PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY, PULL_OFFSET_MOVED];
    const row = brokerRequests.PULL_MESSAGE;
    const request = { header, outcomes, timeoutMs: PULL_MS };
    const answer = await this.#session.remoting.request(this.#address, row, request);
    if (this.isDropped) return;
    this.#next = answer.header.nextBeginOffset;
    if (answer.code === PULL_OFFSET_MOVED) {
      // The next rebalance begins the queue anew.
      this.#open.clear();
      await this.drop();
    }
    if (answer.code !== responseCodes.SUCCESS) return;
    for (const record of decodeRecords(answer.body)) void this.#consume(record);
  }

  async #consume(record: StoredMessage): Promise<void> {
    const { bname: brokerGroup, queueId, topic } = this.queue;
    const { handle, tags } = this.#subscription;
    const offset = record.queueOffset;
    const tag = parseProperties(record.properties).get('TAGS') ?? '';
    if (tags?.includes(tag) === false) return;
    const place = isRetryTopic(topic) ? undefined : { brokerGroup, queueId, offset };
    this.#open.add(offset);
    while (!(await handle(record.body.toString(), place)) && !(await this.#sendBack(record))) {
      await sleep(this.#session.runtime.clock, OWN_RETRY_MS);
      if (this.isDropped) return;
    }
    this.#open.delete(offset);
  }

  #sendBack({ logOffset }: StoredMessage): Promise<boolean> {
    const { group } = this.#subscription;
    const header = { offset: logOffset, group, delayLevel: 0, bname: this.queue.bname };
    return this.#session.remoting
      .request(this.#address, brokerRequests.CONSUMER_SEND_MSG_BACK, { header })
      .then(() => true)
      .catch(() => false);
  }
}
