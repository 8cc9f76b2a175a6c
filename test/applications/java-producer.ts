/**
 * Sends as Java's `DefaultMQProducer` does: three tries within three seconds, each on another broker
 * group, without a new route in between. An answer that reports a timeout is a success.
 */

import { RemoteRefusal } from '../../network/remoting/mod.ts';
import { brokerRequests, formatProperty, responseCodes } from '../../protocol/mod.ts';
import {
  type Access,
  type Outcome,
  type Outgoing,
  type ProducingClient,
  refusal,
} from './client.ts';
import { JavaSession, type Queue } from './java-session.ts';

const TRIES = 3;
const SEND_MS = 3000;
const RESULT_CODES = [
  responseCodes.FLUSH_DISK_TIMEOUT,
  responseCodes.FLUSH_SLAVE_TIMEOUT,
  responseCodes.SLAVE_NOT_AVAILABLE,
];
const RETRY_CODES: readonly number[] = [
  responseCodes.TOPIC_NOT_EXIST,
  responseCodes.SERVICE_NOT_AVAILABLE,
  responseCodes.SYSTEM_ERROR,
  responseCodes.SYSTEM_BUSY,
  responseCodes.NO_PERMISSION,
];

export class JavaProducer implements ProducingClient {
  readonly #session: JavaSession;
  #turn = 0;

  constructor(access: Access) {
    this.#session = new JavaSession(access);
  }

  async send(message: Outgoing): Promise<Outcome> {
    const { clock, random } = this.#session.runtime;
    const endMs = clock.monotonicMs() + SEND_MS;
    const queues = await this.#session.queuesOf(message.topic, 'write');
    const uniqueKey = random.bytes(16).toString('hex').toUpperCase();
    let queue: Queue | undefined;
    let failure: unknown = 'no route';
    for (let tries = 0; tries < TRIES && clock.monotonicMs() < endMs; tries++) {
      const others = queues.filter(({ bname }) => bname !== queue?.bname);
      const choice = others.length > 0 ? others : queues;
      queue = choice[this.#turn++ % choice.length];
      if (queue === undefined) break;
      try {
        return await this.#sendTo(queue, { ...message, uniqueKey }, endMs - clock.monotonicMs());
      } catch (error) {
        failure = error;
        if (error instanceof RemoteRefusal && !RETRY_CODES.includes(error.code)) break;
      }
    }
    return refusal(failure, false);
  }

  close(): Promise<void> {
    return this.#session.close();
  }

  async #sendTo(
    queue: Queue,
    { body, tag, delayMs, uniqueKey }: Outgoing & { readonly uniqueKey: string },
    timeoutMs: number,
  ): Promise<Outcome> {
    const { remoting, runtime } = this.#session;
    const properties = Object.entries({ UNIQ_KEY: uniqueKey, TAGS: tag, TIMER_DELAY_MS: delayMs })
      .map(([name, value]) => (value === undefined ? '' : formatProperty(name, String(value))))
      .join('');
    const header = {
      ...queue,
      producerGroup: 'java-producers',
      defaultTopic: 'TBW102',
      defaultTopicQueueNums: 4,
      sysFlag: 0,
      bornTimestamp: runtime.clock.wallMs(),
      flag: 0,
      properties,
    };
    const address = this.#session.findMaster(queue.bname) ?? '';
    const request = { header, body: Buffer.from(body), timeoutMs, outcomes: RESULT_CODES };
    const answer = await remoting.request(address, brokerRequests.SEND_MESSAGE_V2, request);
    if (answer.code !== responseCodes.SUCCESS) return { isAcknowledged: true, isPending: true };
    const { queueId, queueOffset: offset } = answer.header;
    const place = delayMs ? undefined : { brokerGroup: queue.bname, queueId, offset };
    return { isAcknowledged: true, place };
  }
}
