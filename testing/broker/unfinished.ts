/**
 * The messages and transaction checks that clients have got, and have not answered yet. The clock must
 * wait for them: if it skipped while a handler is about to fail, the retry would start after the skip.
 *
 * Some are never answered. So each counts only for `waitMs`, from its delivery or from the last message
 * that its group has finished: until then, it may have waited for its handler.
 */
import { batchAck } from '../../protocol/bodies/mod.ts';
import {
  type Command,
  clientRequests,
  decodeRecords,
  TOOLS_GROUP,
  type WireFields,
} from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import { type RequestName, SENDS } from './client-times.ts';
import type { Progress } from './progress.ts';

/** One for each connection. */
type Client = Pick<Progress, 'ask'>;

export interface Request {
  readonly name: RequestName;
  readonly fields: WireFields;
  readonly client: Client;
}

interface Work {
  readonly kind: 'pull' | 'pop' | 'check';
  readonly client: Client;
  readonly sinceMs: number;
  readonly group?: string | undefined;
  /** A proxy gives its pops no born time. */
  readonly isOfProxy?: boolean;
  readonly logOffset?: number;
  /** Only of a pulled message. */
  readonly place?: { readonly queue: string; readonly offset: number };
}

export class Unfinished {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #waitMs: number;
  /** Oldest first. */
  readonly #all = new Set<Work>();
  /** When each group has last finished something. Emptied whenever no work is left. */
  readonly #finishedMs = new Map<string | undefined, number>();
  /** The groups that have asked for a message before it was sent. They receive in a loop. */
  readonly #looping = new Set<string | undefined>();
  /** The pops that have come since the last send. */
  #newPops = new WeakSet<WireFields>();
  #onFinish: ((work: Work) => void) | undefined;

  constructor(clock: Pick<Clock, 'monotonicMs'>, waitMs: number) {
    this.#clock = clock;
    this.#waitMs = waitMs;
  }

  get isEmpty(): boolean {
    this.#dropOld();
    return this.#all.size === 0;
  }

  /** Calls `onProgress` when a group finishes a message before `logEnd` for the first time. */
  watchBacklog(logEnd: number, onProgress: () => void): Disposable {
    const seen = new Set<string>();
    this.#onFinish = ({ group, logOffset = Infinity }) => {
      const name = `${group} ${logOffset}`;
      if (logOffset >= logEnd || seen.has(name)) return;
      seen.add(name);
      onProgress();
    };
    return {
      [Symbol.dispose]: () => {
        this.#onFinish = undefined;
      },
    };
  }

  onAnswer({ client, fields }: Request, { body }: Command): void {
    const group = fields['consumerGroup'];
    const isPull = 'commitOffset' in fields && group !== TOOLS_GROUP;
    if (!isPull && !isPop(fields)) return;
    if (!isPull && !this.#newPops.has(fields)) this.#looping.add(group);
    this.#dropOld();
    const isOfProxy = fields['bornTime'] === '0';
    const common = { client, group, isOfProxy, sinceMs: this.#clock.monotonicMs() };
    for (const { logOffset, queueOffset: offset } of decodeRecords(body)) {
      const place = { queue: queueOf(fields), offset };
      const work = { ...common, logOffset };
      this.#all.add(isPull ? { ...work, kind: 'pull', place } : { ...work, kind: 'pop' });
    }
  }

  /** For a request of the broker to a client. */
  onQuestion({ code }: Command, client: Client): void {
    if (code !== clientRequests.CHECK_TRANSACTION_STATE.code) return;
    this.#all.add({ kind: 'check', client, sinceMs: this.#clock.monotonicMs() });
  }

  onRequest({ fields, name }: Request, body: Buffer): void {
    if (name in SENDS) this.#newPops = new WeakSet();
    else if (isPop(fields)) this.#newPops.add(fields);
    else if (name === 'END_TRANSACTION') this.#finish(({ kind }) => kind === 'check', 1);
    else if (name === 'CONSUMER_SEND_MSG_BACK') this.#finishSentBack(fields);
    else if (name === 'BATCH_ACK_MESSAGE') this.#finishBatch(body);
    else if ('commitOffset' in fields) this.onProgress(fields);
    else if ('extraInfo' in fields) this.#finishPopped(fields['consumerGroup'], 1);
  }

  /** Consumers that pull commit only every few seconds. Their answers come to `onProgress`. */
  askConsumers(): void {
    for (const { client, group = '', kind } of this.#all) if (kind === 'pull') client.ask(group);
  }

  /** `fields` are those of a commit. */
  onProgress(fields: WireFields): void {
    const [queue, end] = [queueOf(fields), Number(fields['commitOffset'])];
    this.#finish(({ place }) => place?.queue === queue && place.offset < end);
  }

  forget(client: Client): void {
    this.#finish((work) => work.client === client);
  }

  /**
   * Forgets what the test has received by its own call, so that it can let the invisible time pass at
   * once. Such a message came through the proxy, and its group neither loops nor is asking for more.
   */
  forgetReceived(open: readonly Request[]): void {
    const pops = open.filter(({ fields }) => isPop(fields));
    const asking = new Set(pops.map(({ fields }) => fields['consumerGroup']));
    this.#finish(
      ({ group, isOfProxy = false }) =>
        isOfProxy && !asking.has(group) && !this.#looping.has(group),
    );
  }

  #finishSentBack(fields: WireFields): void {
    const logOffset = Number(fields['offset']);
    this.#finish((work) => work.group === fields['group'] && work.logOffset === logOffset);
  }

  #finishBatch(body: Buffer): void {
    for (const { b: bits, c: group } of readAcks(body)) {
      const ones = [...Buffer.from(bits, 'base64')].map((byte) =>
        byte.toString(2).replaceAll('0', ''),
      );
      this.#finishPopped(group, ones.join('').length);
    }
  }

  #finishPopped(group: string | undefined, count: number): void {
    this.#finish((work) => work.kind === 'pop' && work.group === group, count);
  }

  #finish(isFinished: (work: Work) => boolean, countMax = Infinity): void {
    for (const work of this.#all.values().filter(isFinished).take(countMax)) {
      this.#all.delete(work);
      this.#finishedMs.set(work.group, this.#clock.monotonicMs());
      this.#onFinish?.(work);
    }
  }

  #dropOld(): void {
    const oldMs = this.#clock.monotonicMs() - this.#waitMs;
    for (const work of this.#all) {
      if (work.sinceMs > oldMs) return;
      if ((this.#finishedMs.get(work.group) ?? oldMs) <= oldMs) this.#all.delete(work);
    }
    if (this.#all.size === 0) this.#finishedMs.clear();
  }
}

function isPop(fields: WireFields): boolean {
  return 'invisibleTime' in fields && 'pollTime' in fields;
}

function queueOf({ consumerGroup, queueId, topic }: WireFields): string {
  return `${consumerGroup} ${topic} ${queueId}`;
}

function readAcks(body: Buffer) {
  try {
    return batchAck.decode(body).acks;
  } catch {
    // The broker refuses the request itself.
    return [];
  }
}
