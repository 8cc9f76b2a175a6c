/**
 * Logical queues against a simple model: a list of messages. The physical queues behind them are
 * lists too; the model moves them as mqadmin does, with a gap before each new part.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { responseCodes } from '../../../protocol/mod.ts';
import { logicalResult, type PullResult } from '../../consume/static-topics/pull-result.ts';
import {
  committedOffset,
  maxOffset,
  minOffset,
  offsetFrom,
  offsetUntil,
  type PhysicalQueues,
} from '../../consume/static-topics/queue-requests.ts';
import {
  logicalOffset,
  newestPart,
  partAt,
  physicalOffset,
  type QueuePart,
} from './logical-queue.ts';

const { PULL_NOT_FOUND, PULL_OFFSET_MOVED, PULL_RETRY_IMMEDIATELY, SUCCESS } = responseCodes;

interface Message {
  /** The offset that its sender was told. */
  readonly offset: number;
  readonly timeMs: number;
}

class Model implements PhysicalQueues {
  readonly parts: QueuePart[] = [];
  readonly #stored = new Map<QueuePart, Message[]>();
  readonly #expired = new Map<QueuePart, number>();
  readonly committed = new Map<QueuePart, number>();
  #timeMs = 0;

  constructor() {
    this.move(0);
  }

  /** The queue gets a new part, `gap` offsets after the end of the last one. */
  move(gap: number): void {
    const last = this.parts.at(-1);
    const logicOffset =
      last === undefined ? 0 : logicalOffset(last, this.#of(last).length) + 1 + gap;
    const gen = this.parts.length;
    const where = { bname: `broker-${gen % 3}`, queueId: gen };
    const times = { timeOfStart: -1, timeOfEnd: -1 };
    this.parts.push({ gen, ...where, logicOffset, startOffset: 0, endOffset: -1, ...times });
  }

  send(): void {
    const part = newestPart(this.parts);
    const messages = this.#of(part);
    this.#timeMs += 2;
    messages.push({ offset: logicalOffset(part, messages.length), timeMs: this.#timeMs });
  }

  /** The oldest message expires. */
  expire(): void {
    const part = this.parts.find((each) => this.#of(each).length > this.#minOf(each));
    if (part !== undefined) this.#expired.set(part, this.#minOf(part) + 1);
  }

  /** All messages that are left, in their order. */
  messages(): Message[] {
    return this.parts.flatMap((part) => this.#of(part).slice(this.#minOf(part)));
  }

  minOffset(part: QueuePart): Promise<number> {
    return Promise.resolve(this.#minOf(part));
  }

  maxOffset(part: QueuePart): Promise<number> {
    return Promise.resolve(this.#of(part).length);
  }

  offsetFrom(part: QueuePart, timeMs: number): Promise<number> {
    const min = this.#minOf(part);
    const found = this.#of(part).findIndex((each, at) => at >= min && each.timeMs >= timeMs);
    return Promise.resolve(found < 0 ? this.#of(part).length : found);
  }

  committedOffset(part: QueuePart): Promise<number | undefined> {
    return Promise.resolve(this.committed.get(part));
  }

  /** What a broker answers to a pull from the physical queue. */
  pull(part: QueuePart, offset: number, count: number): PullResult & { messages: Message[] } {
    const [minimum, maximum] = [this.#minOf(part), this.#of(part).length];
    const messages = offset < minimum ? [] : this.#of(part).slice(offset, offset + count);
    const ends = { minOffset: minimum, maxOffset: maximum, messages };
    const next = offset + messages.length;
    if (messages.length > 0) return { ...ends, code: SUCCESS, nextOffset: next };
    if (offset === maximum) return { ...ends, code: PULL_NOT_FOUND, nextOffset: offset };
    const nextOffset = offset < minimum ? minimum : maximum;
    return { ...ends, code: PULL_OFFSET_MOVED, nextOffset };
  }

  #of(part: QueuePart): Message[] {
    const messages = this.#stored.get(part) ?? [];
    this.#stored.set(part, messages);
    return messages;
  }

  #minOf(part: QueuePart): number {
    return this.#expired.get(part) ?? 0;
  }
}

const step = fc.oneof(
  { weight: 6, arbitrary: fc.constant((model: Model) => model.send()) },
  { weight: 2, arbitrary: fc.nat(5).map((gap) => (model: Model) => model.move(gap)) },
  { weight: 1, arbitrary: fc.constant((model: Model) => model.expire()) },
);
const models = fc.array(step, { maxLength: 40 }).map((steps) => {
  const model = new Model();
  for (const each of steps) each(model);
  return model;
});

/** Reads until the end as a consumer does, and returns the offsets that it sees. */
function readAll(model: Model, from: number, count: number): { seen: number[]; end: number } {
  const seen: number[] = [];
  let next = from;
  for (let pulls = 0; pulls < 200; pulls++) {
    const part = partAt(model.parts, next);
    const offset = physicalOffset(part, next);
    const { messages, ...pulled } = model.pull(part, offset, count);
    const answer = logicalResult(model.parts, part, offset, pulled);
    // The client adds the delta to the offsets in the records.
    seen.push(...messages.map((_message, at) => offset + at + answer.offsetDelta));
    if (answer.code === PULL_NOT_FOUND) return { seen, end: next };
    expect([SUCCESS, PULL_RETRY_IMMEDIATELY, PULL_OFFSET_MOVED]).toContain(answer.code);
    expect(answer.nextOffset).not.toBe(next);
    next = answer.nextOffset;
  }
  throw new Error('The consumer never comes to the end');
}

test('a consumer sees every message once, in order, at the offset that its sender was told', async () => {
  await fc.assert(
    fc.property(models, fc.integer({ min: 1, max: 5 }), (model, count) => {
      const offsets = model.messages().map(({ offset }) => offset);
      expect(readAll(model, 0, count).seen).toEqual(offsets);
      // From any offset on, it sees the messages from there on.
      for (const start of [...offsets, ...offsets.map((offset) => offset + 1)]) {
        const expected = offsets.filter((offset) => offset >= start);
        expect(readAll(model, start, count).seen).toEqual(expected);
      }
    }),
  );
});

test('a consumer that is at the end of a queue that moves goes on with the first new message', async () => {
  await fc.assert(
    fc.property(models, fc.nat(5), (model, gap) => {
      const { end } = readAll(model, 0, 3);
      model.move(gap);
      model.send();
      expect(readAll(model, end, 3).seen).toEqual([model.messages().at(-1)?.offset]);
    }),
  );
});

test('the ends of the queue and searches by time are those of the list of messages', async () => {
  await fc.assert(
    fc.property(models, fc.nat(90), async (model, timeMs) => {
      const messages = model.messages();
      const end = await maxOffset(model.parts, model);
      const start = await minOffset(model.parts, model);
      expect(start).toBeLessThanOrEqual(messages[0]?.offset ?? end);
      expect(end).toBeGreaterThan(messages.at(-1)?.offset ?? -1);
      const later = messages.find((message) => message.timeMs >= timeMs);
      expect(await offsetFrom(model.parts, model, timeMs)).toBe(later?.offset ?? end);
      const earlier = messages.findLast((message) => message.timeMs <= timeMs);
      expect(await offsetUntil(model.parts, model, timeMs)).toBe(earlier?.offset ?? start);
    }),
  );
});

test('a group goes on where it has committed last', async () => {
  await fc.assert(
    fc.property(models, fc.array(fc.nat(200)), async (model, commits) => {
      expect(await committedOffset(model.parts, model)).toBeUndefined();
      const inOrder = commits.toSorted((a, b) => a - b);
      for (const offset of inOrder) {
        const part = partAt(model.parts, offset);
        model.committed.set(part, physicalOffset(part, offset));
        expect(await committedOffset(model.parts, model)).toBe(offset);
      }
    }),
  );
});
