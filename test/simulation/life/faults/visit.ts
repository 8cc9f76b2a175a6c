/**
 * The clients of one fault, with topics and groups that exist only during that fault. They can read
 * and commit while sends are refused.
 */
import { topicConfigTable } from '../../../../protocol/bodies/mod.ts';
import {
  type Command,
  decodeRecords,
  isSystemTopic,
  responseCodes,
} from '../../../../protocol/mod.ts';
import { Violation } from '../../checks/violation.ts';
import { LOG_FILE_BYTES } from '../cluster.ts';
import type { Fields, GroupClient } from '../group-client.ts';
import type { World } from '../world.ts';

/** Four of these and their headers are more than a file of the log. */
const LARGE_BYTES = LOG_FILE_BYTES / 4;

interface Queue {
  readonly topic: string;
  readonly queueId?: number;
}

interface Read {
  /** Bodies without the dots at their end, with repeats. */
  readonly names: string[];
  readonly end: number;
}

export class Visit {
  readonly world: World;
  readonly client: GroupClient;
  readonly #suffix: string;
  readonly #topics: string[] = [];
  readonly #groups: string[] = [];
  #sent = 0;

  constructor(world: World) {
    this.world = world;
    this.client = this.connect();
    this.#suffix = `-at-${Math.floor(world.cluster.simulation.nowMs)}`;
  }

  /** A client that goes to the master at once. */
  connect(): GroupClient {
    const { cluster, stage } = this.world;
    const client = stage.connectTo(() => {
      const masters = cluster.brokers.filter((host) => cluster.brokerOn(host)?.role.isMaster);
      return masters.length > 0 ? masters : cluster.brokers;
    });
    client.trustsTimeouts = () => false;
    return client;
  }

  /** Runs the simulation until clients have done `work`. */
  async complete<T>(what: string, work: Promise<T>): Promise<T> {
    await this.world.stage.complete(what, work);
    return work;
  }

  nameOf(word: string): string {
    return word + this.#suffix;
  }

  async createTopic(word: string, queues = 1): Promise<string> {
    const topic = this.nameOf(word);
    this.#topics.push(topic);
    await this.client.createTopic(topic, '', queues);
    return topic;
  }

  async createGroup(word: string): Promise<string> {
    const group = this.nameOf(word);
    this.#groups.push(group);
    await this.client.createGroup(group);
    return group;
  }

  /** Repeats a request until it succeeds. */
  async insist(...request: Parameters<GroupClient['attempt']>): Promise<Command> {
    for (;;) {
      const answer = await this.client.attempt(...request);
      if (answer !== undefined) return answer;
    }
  }

  /** Each attempt has another name. Resolves with the one that is acknowledged. */
  async send({ queueId = 0, topic }: Queue, bytes = 0, fields: Fields = {}) {
    for (;;) {
      const name = `message ${this.#sent++}`;
      const body = name.padEnd(bytes, '.');
      const answer = await this.client.attemptSend(topic, body, { queueId, ...fields });
      if (answer !== undefined) return { name, answer };
    }
  }

  async sendFiles(topic: string, files: number): Promise<string[]> {
    const names: string[] = [];
    while (names.length <= 3 * files) names.push((await this.send({ topic }, LARGE_BYTES)).name);
    return names;
  }

  async commit(consumerGroup: string, { queueId = 0, topic }: Queue, commitOffset: number) {
    await this.insist('UPDATE_CONSUMER_OFFSET', { consumerGroup, topic, queueId, commitOffset });
  }

  /** All that the queue still has. A consumer goes on where the broker tells it to. */
  async read(group: string, { queueId = 0, topic }: Queue): Promise<Read> {
    const names: string[] = [];
    for (let end = 0; ;) {
      const answer = await this.client.pull(topic, end, group, queueId);
      // While the bucket fails, a pull may find nothing before the end of the queue.
      const isAtEnd = end >= Number(answer?.fields['maxOffset']);
      if (answer?.code === responseCodes.PULL_NOT_FOUND && isAtEnd) return { names, end };
      if (answer?.code !== responseCodes.SUCCESS) await this.client.pause(50);
      if (answer?.fields['nextBeginOffset'] === undefined) continue;
      for (const { body } of decodeRecords(answer.body)) names.push(nameIn(String(body)));
      end = Number(answer.fields['nextBeginOffset']);
    }
  }

  /** The group reads the queue, must find all of `sent`, and commits. */
  async consume(group: string, queue: Queue, sent: readonly string[]): Promise<void> {
    const { end, names } = await this.read(group, queue);
    const lost = sent.filter((name) => !names.includes(name)).length;
    if (lost > 0) throw new Violation(`${group} has lost ${lost} of ${sent.length} messages`);
    await this.commit(group, queue, end);
  }

  /** Some topics of a life have no group, and so would keep the log. Now a group has read them. */
  async readOtherTopics(): Promise<void> {
    const group = await this.createGroup('sweepers');
    const { body } = await this.insist('GET_ALL_TOPIC_CONFIG', {});
    for (const [topic, { readQueueNums }] of topicConfigTable.decode(body).topicConfigTable) {
      if (isSystemTopic(topic) || topic.includes(this.#suffix)) continue;
      for (let queueId = 0; queueId < readQueueNums; queueId++) {
        const end = Number(
          (await this.insist('GET_MAX_OFFSET', { topic, queueId })).fields['offset'],
        );
        if (end > 0) await this.commit(group, { topic, queueId }, end);
      }
    }
  }

  /** Afterwards nothing of it keeps the log. */
  leave(): Promise<void> {
    const remove = async (): Promise<void> => {
      for (const groupName of this.#groups) {
        await this.insist('DELETE_SUBSCRIPTIONGROUP', { groupName, cleanOffset: true });
      }
      for (const topic of this.#topics) await this.insist('DELETE_TOPIC_IN_BROKER', { topic });
    };
    return this.complete('topics and groups are deleted', remove());
  }
}

function nameIn(body: string): string {
  return body.split('.', 1)[0] ?? '';
}
