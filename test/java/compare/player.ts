/** Plays one side of a sequence, and keeps values from its answers that later requests need. */
import { setTimeout as sleep } from 'node:timers/promises';
import { clusterInfo } from '../../../protocol/bodies/mod.ts';
import type { Command } from '../../../protocol/mod.ts';
import { Connection, type Outcome } from './connection.ts';
import { commandOf, describeStep, plainStep, type Step } from './steps.ts';

const TIMEOUT_MS = 30_000;
/** Neither side answers the end of a transaction without a decision. */
const UNDECIDED_MS = 3000;
const LOOK_AGAIN_MS = [1, 5, 20, 80, 320, 1280];

/**
 * Requests that delete queues, and one that reads all of them: at the same time, they crash Java.
 */
const CROWDED = /^(?:CLEAN_|DELETE_TOPIC_IN_BROKER|GET_BROKER_CONSUME_STATS)/;
/** By the address of the server. */
const unforgotten = new Map<string, Set<string>>();
const lastTurns = new Map<string, Promise<unknown>>();

export class Player implements Disposable {
  readonly #connection: Connection;
  readonly #address: string;
  readonly #prefix: string;
  /** Initially an id that no message has. */
  #messageId = '7F'.repeat(16);
  #opaque = 0;

  private constructor(connection: Connection, address: string, prefix: string) {
    this.#address = address;
    this.#connection = connection;
    this.#prefix = prefix;
  }

  static async join(address: string, prefix: string): Promise<Player> {
    return new Player(await Connection.open(address), address, prefix);
  }

  async play(step: Step): Promise<Outcome> {
    const isCrowded = CROWDED.test(step.request);
    const outcome = await (isCrowded ? this.#inTurn(() => this.#ask(step)) : this.#ask(step));
    if (typeof outcome === 'string' || outcome.code !== 0) return outcome;
    if (step.request === 'UNREGISTER_BROKER') await this.#hasLeft(step);
    const { msgId, queueId = '0', queueOffset = '0' } = outcome.fields;
    if (msgId === undefined) return outcome;
    this.#messageId = msgId.split(',')[0] ?? '';
    const topic = step.fields['b'] ?? step.fields['topic'] ?? '';
    await this.#dispatched(topic, queueId, Number(queueOffset));
    return outcome;
  }

  /** Deletes what the sequence may have created, because Java saves everything at each change. */
  async forget(steps: readonly Step[], hasLists: boolean): Promise<void> {
    const text = steps.map(describeStep).join();
    const names = Array.from(text.match(/~[^",\\]+/g) ?? [], (name) =>
      name.replace('~', this.#prefix),
    );
    // One turn deletes the names of all sequences that have ended meanwhile.
    const waiting = unforgotten.get(this.#address) ?? new Set();
    unforgotten.set(this.#address, waiting);
    for (const name of names) waiting.add(name);
    await this.#inTurn(() => {
      const taken = [...waiting];
      waiting.clear();
      return this.#delete(taken, hasLists);
    });
  }

  async #delete(groupNameList: readonly string[], hasLists: boolean): Promise<void> {
    if (groupNameList.length === 0) return;
    const topicList = groupNameList.flatMap((name) =>
      /_q\d$/.test(name) ? [`%LMQ%${name}`] : [name, `%RETRY%${name}`, `%DLQ%${name}`],
    );
    const deletions = hasLists
      ? [
          plainStep('broker', 'DELETE_TOPIC_IN_BROKER_LIST', { body: { topicList } }),
          plainStep('broker', 'DELETE_SUBSCRIPTION_GROUP_LIST', {
            body: { groupNameList, cleanOffset: true },
          }),
        ]
      : [
          ...topicList.map((topic) =>
            plainStep('broker', 'DELETE_TOPIC_IN_BROKER', { fields: { topic } }),
          ),
          ...groupNameList.map((groupName) =>
            plainStep('broker', 'DELETE_SUBSCRIPTIONGROUP', {
              fields: { groupName, cleanOffset: 'true' },
            }),
          ),
        ];
    await Promise.all(deletions.map((step) => this.#ask(step)));
  }

  /** Runs `ask` when all earlier calls for this server have ended. */
  #inTurn<T>(ask: () => Promise<T>): Promise<T> {
    const mine = (lastTurns.get(this.#address) ?? Promise.resolve()).then(ask);
    lastTurns.set(
      this.#address,
      mine.catch(() => undefined),
    );
    return mine;
  }

  #ask(step: Step): Promise<Outcome> {
    const isUndecided =
      step.request === 'END_TRANSACTION' &&
      !['8', '12'].includes(step.fields['commitOrRollback'] ?? '');
    return this.#connection.ask(this.#commandOf(step), isUndecided ? UNDECIDED_MS : TIMEOUT_MS);
  }

  #commandOf(step: Step): Command {
    const meaning = { prefix: this.#prefix, messageId: this.#messageId };
    return commandOf(step, meaning, this.#opaque++);
  }

  /** Resolves when the broker is in no route any more. Java removes it only after its answer. */
  async #hasLeft(step: Step): Promise<void> {
    const { brokerName = '', brokerAddr = '' } = this.#commandOf(step).fields;
    const question = plainStep('nameserver', 'GET_BROKER_CLUSTER_INFO', {});
    for (const pauseMs of LOOK_AGAIN_MS) {
      const outcome = await this.#ask(question);
      if (typeof outcome === 'string') return;
      // Java can fail this question while another sequence changes its tables.
      if (outcome.code === 0) {
        const group = clusterInfo.decode(outcome.body).brokerAddrTable.get(brokerName);
        if (![...(group?.brokerAddrs.values() ?? [])].includes(brokerAddr)) return;
      }
      await sleep(pauseMs);
    }
  }

  /** Resolves when the message is in its queue. */
  async #dispatched(topic: string, queueId: string, queueOffset: number): Promise<void> {
    const question = plainStep('broker', 'GET_MAX_OFFSET', { fields: { topic, queueId } });
    for (const pauseMs of LOOK_AGAIN_MS) {
      const outcome = await this.#ask(question);
      if (typeof outcome === 'string' || Number(outcome.fields['offset']) > queueOffset) return;
      await sleep(pauseMs);
    }
  }

  [Symbol.dispose](): void {
    this.#connection[Symbol.dispose]();
  }
}
