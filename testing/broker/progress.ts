/**
 * Asks the consumers on one connection how far they are, as `mqadmin consumerStatus` does. The questions
 * have negative numbers, which the broker never uses, and it does not see the answers.
 */
import { consumerRunningInfo } from '../../protocol/bodies/mod.ts';
import {
  type Command,
  clientRequests,
  isResponse,
  JAVA,
  NO_BODY,
  VERSION,
  type WireFields,
} from '../../protocol/mod.ts';

const QUESTION = {
  code: clientRequests.GET_CONSUMER_RUNNING_INFO.code,
  language: JAVA,
  version: VERSION,
  flag: 0,
  body: NO_BODY,
  serialization: 'JSON',
} as const;

export class Progress {
  readonly #send: (command: Command) => boolean;
  readonly #onProgress: (fields: WireFields) => void;
  /** The number of the open question to each group. */
  readonly #open = new Map<string, number>();
  #lastOpaque = 0;

  /** `onProgress` gets the fields that a commit of the queue would have. */
  constructor(send: (command: Command) => boolean, onProgress: (fields: WireFields) => void) {
    this.#send = send;
    this.#onProgress = onProgress;
  }

  ask(group: string): void {
    if (this.#open.has(group)) return;
    const opaque = --this.#lastOpaque;
    const fields = { consumerGroup: group, clientId: '', jstackEnable: 'false' };
    if (this.#send({ ...QUESTION, opaque, fields })) this.#open.set(group, opaque);
  }

  /** Returns false if the command is for the broker. */
  takeAnswer(command: Command): boolean {
    if (!isResponse(command)) return false;
    const [consumerGroup] = this.#open.entries().find(([, at]) => at === command.opaque) ?? [];
    if (consumerGroup === undefined) return false;
    this.#open.delete(consumerGroup);
    for (const [{ queueId, topic }, { commitOffset }] of readQueues(command.body)) {
      const numbers = { queueId: String(queueId), commitOffset: String(commitOffset) };
      this.#onProgress({ consumerGroup, topic, ...numbers });
    }
    return true;
  }
}

function readQueues(body: Buffer) {
  try {
    return consumerRunningInfo.decode(body).mqTable;
  } catch {
    // Not every client can tell. Its messages count as unfinished until it commits, or the wait ends.
    return [];
  }
}
