/** What clients have learned about one queue: each offset has one message for ever, and none is skipped. */
import { type Command, decodeRecords, responseCodes } from '../../../../protocol/mod.ts';
import { type GroupClient, TIMEOUT_CODES } from '../group-client.ts';
import type { Complain } from './model.ts';

/** A broker reads its clock once in a turn. */
const SKEW_MS = 5;

export interface Shown {
  readonly offset: number;
  readonly body: string;
  readonly properties: string;
  readonly storedMs: number;
}

export class QueueModel {
  readonly topic: string;
  readonly #complain: Complain;
  readonly #names = new Map<number, string>();
  /** At how many offsets each message is. */
  readonly #counts = new Map<string, number>();
  /** Messages that must come, at an offset that nobody knows yet. */
  readonly #expected = new Set<string>();
  /** Messages that must never come, each with the answer that said so. */
  readonly #ruledOut = new Map<string, string>();
  /** The time before which a message must not come, by its sender's clock. */
  readonly dueMs = new Map<string, number>();
  /** The first message that came before that time. */
  early: string | undefined;
  /** The first refusal that did not say whether its message may be stored. */
  vagueRefusal: string | undefined;
  /** The consumer has received all before this offset. */
  next = 0;
  #end = 0;
  /** The messages before this offset may have expired. */
  #keptFrom = 0;
  /** As each message was first read. */
  readonly #contents = new Map<number, string>();

  constructor(topic: string, complain: Complain) {
    this.topic = topic;
    this.#complain = complain;
  }

  /** Whether the consumer has received all that is known or expected. */
  get isDrained(): boolean {
    return this.#expected.size === 0 && this.next >= this.#end;
  }

  expect(name: string): void {
    if (!this.#counts.has(name)) this.#expected.add(name);
  }

  /** The only send of this message was refused. Without a fate, only a timeout leaves a doubt. */
  noteRefusal(name: string, { code, fields, remark }: Command): void {
    const refusal = `${code} (${remark})`;
    const { fate = TIMEOUT_CODES.includes(code) ? 'unknown' : 'notStored' } = fields;
    if (fate !== fields['fate']) this.vagueRefusal ??= refusal;
    if (fate !== 'unknown') this.ruleOut(name, `refused with ${refusal}`);
  }

  ruleOut(name: string, reason: string): void {
    this.#ruledOut.set(name, reason);
    this.#checkAllowed(name);
  }

  #checkAllowed(name: string): void {
    const reason = this.#ruledOut.get(name);
    if (reason === undefined || !this.#counts.has(name)) return;
    this.#complain(`"${name}" is delivered, although it was ${reason}`);
  }

  /** The name of a message is its body without the dots at the end. */
  note(offset: number, body: string): void {
    const name = body.split('.', 1)[0] ?? '';
    const known = this.#names.get(offset);
    if (known === undefined) this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
    else if (known !== name) {
      this.#complain(`"${known}" is lost: ${this.topic}@${offset} is "${name}"`);
    }
    this.#names.set(offset, name);
    this.#expected.delete(name);
    this.#end = Math.max(this.#end, offset + 1);
    this.#checkAllowed(name);
  }

  /** A message has come through another broker group. */
  noteElsewhere(name: string): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
    this.#expected.delete(name);
  }

  /** How often each message came. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts;
  }

  /** The deliveries of messages beyond their first. */
  get repeats(): number {
    return [...this.#counts.values()].reduce((sum, count) => sum + count - 1, 0);
  }

  onExpiry(): void {
    this.#keptFrom = this.#end;
  }

  /** A new consumer gets every message that has not expired. */
  async audit(client: GroupClient): Promise<void> {
    const [from, end] = [this.#keptFrom, this.#end];
    const shown = await readQueue(client, this.topic, from);
    for (const message of shown) this.#noteShown(message);
    const count = shown.filter(({ offset }) => offset >= from && offset < end).length;
    if (count < end - from) {
      this.#complain(`a message is lost: ${this.topic} has ${count} of ${end - from}`);
    }
  }

  #noteShown({ body, offset, properties, storedMs }: Shown): void {
    if (storedMs < (this.dueMs.get(body) ?? 0) - SKEW_MS) this.early ??= body;
    const content = properties + body;
    this.note(offset, body);
    if (content !== (this.#contents.get(offset) ?? content)) {
      this.#complain(`${this.topic}@${offset} has changed`);
    }
    this.#contents.set(offset, content);
  }

  /** Returns false if the broker has not answered. */
  async receive(client: GroupClient): Promise<boolean> {
    const answer = await client.pullNext(this.topic, this.next);
    if (answer?.code === responseCodes.SUCCESS) {
      for (const message of messagesIn(answer.body)) {
        if (message.offset !== this.next) this.#complain(`${this.topic}@${this.next} is skipped`);
        this.#noteShown(message);
        this.next = message.offset + 1;
      }
      return true;
    }
    if (isSetBack(client, answer, this.next) && (await client.seek(this.topic))) return false;
    // A slave or a former master may have nothing new for ever.
    const isAtEnd = answer?.code === responseCodes.PULL_NOT_FOUND;
    const isWell =
      isAtEnd &&
      (client.runtime.random.below(5) > 0 || (await client.send('probes', 'idle')) !== undefined);
    if (!isAtEnd) await client.changeBroker();
    return isWell;
  }
}

/** All that the master serves from an offset on. */
export function readQueue(client: GroupClient, topic: string, from: number): Promise<Shown[]> {
  return client.readFromMaster(async () => {
    const shown: Shown[] = [];
    for (let offset = from; ;) {
      const answer = await client.pull(topic, offset);
      if (answer?.code !== responseCodes.SUCCESS) await client.pause(50);
      if (answer?.fields['nextBeginOffset'] === undefined) return undefined;
      if (isSetBack(client, answer, offset)) return void (await client.seek(topic));
      shown.push(...messagesIn(answer.body));
      const next = Number(answer.fields['nextBeginOffset']);
      if (next < offset || next >= Number(answer.fields['maxOffset'])) return shown;
      offset = next;
    }
  });
}

/** After a loss of the log's end. These readers have seen nothing that is lost, so they seek. */
function isSetBack(client: GroupClient, answer: Command | undefined, offset: number): boolean {
  const { maxOffset, nextBeginOffset } = answer?.fields ?? {};
  const isBack = Number(nextBeginOffset) < offset && offset <= Number(maxOffset);
  if (isBack) client.onLossReported(`a reader is set back from ${offset} to ${nextBeginOffset}`);
  return isBack;
}

function messagesIn(records: Buffer): Shown[] {
  return Array.from(decodeRecords(records), (record) => ({
    offset: record.queueOffset,
    body: record.body.toString(),
    properties: String(record.properties),
    storedMs: record.storeTimestamp,
  }));
}
