import { expect, test } from 'vitest';
import { assert } from '../../runtime/mod.ts';
import { Prng } from '../../test/simulation/mod.ts';
import { seeds } from '../../test/simulation/seeds.ts';
import { DrivenStore } from '../../test/stores/driven-store.ts';
import type { LogOffset } from '../mod.ts';

interface Stored {
  readonly line: string;
  readonly key: string;
  readonly start: LogOffset;
  readonly end: number;
}

interface Found {
  readonly served: readonly string[];
  readonly keys: readonly (readonly number[])[];
}

/** A master whose replicas are behind, and what it has stored. */
class Master {
  readonly driven: DrivenStore;
  readonly #prng: Prng;
  stored: Stored[] = [];
  /** What enough replicas have. */
  replicated = 0;
  #count = 0;

  constructor(seed: number) {
    this.#prng = new Prng(seed).stream('master');
    const checkpointIntervalMs = this.#prng.pick([50, 500]);
    this.driven = new DrivenStore({ checkpointIntervalMs }, {}, seed);
  }

  async start(): Promise<void> {
    const { driven } = this;
    await driven.open({ confirmBy: () => this.replicated });
    // A power cut takes what was not flushed.
    this.stored = this.stored.filter(({ end }) => end <= driven.store.writtenEnd);
  }

  /** Sends for a while; replicas follow, and may stop at any time. */
  async work(): Promise<void> {
    const { driven } = this;
    const turns = this.#prng.between(1, 30);
    const stopsAt = this.#prng.between(0, turns);
    for (let turn = 0; turn < turns; turn++) {
      for (let count = this.#prng.between(1, 5); count > 0; count--) this.#append();
      driven.store.commit();
      if (turn < stopsAt) {
        const any = this.stored[this.#prng.between(0, this.stored.length - 1)];
        this.replicated = Math.max(this.replicated, any?.end ?? 0);
      }
      driven.store.confirm();
      if (this.#prng.below(2) === 0) await driven.pass(this.#prng.between(1, 200));
    }
  }

  async end(): Promise<void> {
    const how = this.#prng.pick(['close', 'kill', 'crash'] as const);
    await this.driven[how]();
  }

  /** What its successor has may end anywhere, also before what consumers have seen. */
  cut(): void {
    const place = this.#prng.between(0, this.stored.length);
    const offset = this.stored[place]?.start ?? this.driven.store.writtenEnd;
    this.driven.store.truncate(offset);
    this.stored.length = place;
    this.replicated = Math.min(this.replicated, offset);
  }

  /** What it serves, and by which keys it finds messages. */
  found(): Found {
    const { driven, stored } = this;
    return {
      served: driven.served(),
      keys: stored.map(({ key }) => driven.byKey('orders', key)),
    };
  }

  /** What it must have: all that is confirmed. */
  expected(): Found {
    const { stored } = this;
    const isConfirmed = ({ end }: Stored): boolean => end <= this.driven.store.confirmOffset;
    return {
      served: stored
        .filter(isConfirmed)
        .map(({ line }) => line)
        .sort(inQueueOrder),
      keys: stored.map((message) => (isConfirmed(message) ? [message.start] : [])),
    };
  }

  #append(): void {
    const name = `m${this.#count++}`;
    const queueId = this.#prng.below(3);
    const body = name.padEnd(this.#prng.between(5, 900), '.');
    const {
      status,
      queueOffset,
      logOffset: start,
      logEnd: end,
    } = this.driven.append({
      body,
      queueId,
      properties: { KEYS: name },
    });
    assert(status === 'stored', 'the store to take messages');
    const line = `orders/${queueId}/${queueOffset} ${body} KEYS=${name}`;
    this.stored.push({ line, key: name, start, end });
  }
}

function inQueueOrder(a: string, b: string): number {
  const [, queueA = '', offsetA = ''] = /\/(\d+)\/(\d+) /.exec(a) ?? [];
  const [, queueB = '', offsetB = ''] = /\/(\d+)\/(\d+) /.exec(b) ?? [];
  return Number(queueA) - Number(queueB) || Number(offsetA) - Number(offsetB);
}

test.each(seeds({ quick: 6, gate: 30, search: 1000 }))(
  'seed %i: a former master cuts its log at any record; queues and index follow, and it goes on',
  async (seed) => {
    const master = new Master(seed);
    await master.start();
    for (let life = 0; life < 4; life++) {
      await master.work();
      expect(master.found()).toEqual(master.expected());
      await master.end();
      await master.start();
      expect(master.found()).toEqual(master.expected());
      master.cut();
      expect(master.found()).toEqual(master.expected());
    }
    master.driven.store.confirmBy(({ writtenEnd }) => writtenEnd);
    expect(master.found()).toEqual(master.expected());
    expect(master.driven.served().length).toBe(master.stored.length);
  },
);
