/**
 * An application that keeps prices in the compacted topic `prices`. It writes and deletes keys, follows the
 * topic, and reads it from the start. It judges only by what it has sent itself.
 */
import * as admin from '../../admin/mod.ts';
import { Producer, Reader } from '../../client/mod.ts';
import { RemoteRefusal, RemotingClient } from '../../network/remoting/mod.ts';
import {
  brokerRequests,
  decodeRecords,
  Failure,
  PROPERTY,
  responseCodes,
  TOOLS_GROUP,
} from '../../protocol/mod.ts';
import { inParallel, type Runtime, sleep } from '../../runtime/mod.ts';
import { pullHeader } from '../fakes/broker-world.ts';
import type { Prng } from '../simulation/core/prng.ts';

export const PRICES = 'prices';

export interface PriceListParts {
  /** Its runtime is also that of the application. */
  readonly connection: admin.Connection;
  readonly prng: Prng;
  readonly listGroups: () => readonly string[];
  readonly keys: number;
}

/** The writes of a key are numbered from 1. A body is `key number`. */
interface Key {
  readonly name: string;
  sent: number;
  acknowledged: number;
  /** When each write was acknowledged, by its number. */
  readonly answeredMs: Map<number, number>;
  readonly deletions: Set<number>;
  /** A write without an answer may be stored at any later time, or never. */
  readonly doubtful: Set<number>;
}

/** The last write of each key that a reader has got. */
type Seen = Map<string, number>;

const { PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY } = responseCodes;
const PATIENCE_MS = 180_000;
const LOOK_MS = 300;
/** Longer than a reader needs to find added queues, and to give up a pull that was lost. */
const FOLLOW_MS = 90_000;
/** If a move begins during a read, values that are younger than this may come only later. */
const FRESH_MS = 2000;

export class PriceList implements AsyncDisposable {
  readonly problems: string[] = [];
  readonly #parts: PriceListParts;
  readonly #runtime: Runtime;
  readonly #keys: readonly Key[];
  readonly #producer: Producer;
  readonly #remoting: RemotingClient;
  readonly #followed: Seen = new Map();
  #follower: Reader | undefined;
  #writing: Promise<void> | undefined;
  #isWriting = false;
  #storedDeletions = 0;

  constructor(parts: PriceListParts) {
    const { nameServers, runtime } = parts.connection;
    this.#parts = parts;
    this.#runtime = runtime;
    this.#producer = Producer.start(runtime, { nameServers });
    this.#remoting = new RemotingClient(runtime);
    this.#keys = Array.from({ length: parts.keys }, (_, at) => {
      const numbers = { sent: 0, acknowledged: 0, answeredMs: new Map() };
      return { name: `item-${at}`, ...numbers, deletions: new Set(), doubtful: new Set() };
    });
  }

  /** Writes each key. From then on, it writes only the first half, in bursts. */
  async start(pauseMsMax: number): Promise<void> {
    const { nameServers } = this.#parts.connection;
    for (let round = 0; round < 2; round++) await this.#write(this.#keys);
    const options = { nameServers, topic: PRICES, startFrom: 'first' } as const;
    this.#follower = await Reader.start(this.#runtime, {
      ...options,
      onMessage: ({ body }) => void this.#followed.set(...parse(body)),
    });
    this.#isWriting = true;
    this.#writing = this.#keepWriting(pauseMsMax);
  }

  /**
   * Reads the queues one after the other, in a random order, until each has twice been at its end.
   * `afterPull` runs between two pulls.
   */
  async readFromStart(afterPull?: () => Promise<void>): Promise<void> {
    const { clock } = this.#runtime;
    const endMs = clock.monotonicMs() + PATIENCE_MS;
    const least = this.#keys.map(({ acknowledged }) => acknowledged);
    const settled = this.#listAcknowledged(clock.monotonicMs() - FRESH_MS);
    const read: Reading = { seen: new Map(), offsets: new Map(), afterPull };
    const before = await this.#showLayouts().catch(() => undefined);
    // A queue may get copies after the first round has passed it.
    for (let rounds = 0; rounds < 2;) {
      if (clock.monotonicMs() > endMs) throw new Error('A reader from the start finds no end');
      if (await this.#readRound(read).catch(() => false)) rounds++;
      else await sleep(clock, LOOK_MS);
    }
    const after = await this.#showLayouts().catch(() => undefined);
    const owed = before !== undefined && before === after ? least : settled;
    this.problems.push(...this.#compare('a reader from the start', read.seen, owed));
  }

  /** Ends the writes, and judges the running reader and a new one. */
  async finish(): Promise<string[]> {
    this.#isWriting = false;
    await this.#writing;
    if (this.#storedDeletions === 0) this.problems.push('no deletion was stored');
    const least = this.#keys.map(({ acknowledged }) => acknowledged);
    const judge = () => this.#compare('the running reader', this.#followed, least);
    await this.readFromStart();
    for (let waitedMs = 0; waitedMs < FOLLOW_MS && judge().length > 0; waitedMs += LOOK_MS) {
      await sleep(this.#runtime.clock, LOOK_MS);
    }
    return [...this.problems, ...judge()];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isWriting = false;
    await this.#writing;
    await Promise.all([this.#follower?.close(), this.#producer.close(), this.#remoting.close()]);
  }

  async #keepWriting(pauseMsMax: number): Promise<void> {
    const { prng } = this.#parts;
    const changing = this.#keys.slice(0, this.#keys.length / 2);
    while (this.#isWriting) {
      await this.#write([...new Set(Array.from({ length: 4 }, () => prng.pick(changing)))]);
      await sleep(this.#runtime.clock, prng.below(pauseMsMax));
    }
  }

  async #write(keys: readonly Key[]): Promise<void> {
    await inParallel(32, keys, async (key) => {
      const number = ++key.sent;
      const isDeletion = this.#parts.prng.chance(1, 5);
      if (isDeletion) key.deletions.add(number);
      const properties = isDeletion ? { [PROPERTY.TOMBSTONE]: 'true' } : {};
      const message = { topic: PRICES, keys: key.name, body: `${key.name} ${number}`, properties };
      await this.#producer.send(message).then(
        () => {
          key.acknowledged = number;
          key.answeredMs.set(number, this.#runtime.clock.monotonicMs());
          if (isDeletion) this.#storedDeletions++;
        },
        (error: unknown) => {
          key.doubtful.add(number);
          if (isIllegalMessage(error)) this.problems.push(`${key.name}: ${error.message}`);
        },
      );
    });
  }

  /** For each key, the last write that was acknowledged before `ms`. */
  #listAcknowledged(ms: number): number[] {
    return this.#keys.map(
      ({ answeredMs }) => [...answeredMs].findLast(([, at]) => at < ms)?.[0] ?? 0,
    );
  }

  /** False if a queue has held something back. */
  async #readRound(read: Reading): Promise<boolean> {
    const { connection, prng } = this.#parts;
    const queues: [lot: number, address: string, name: string, queueId: number][] = [];
    for (const { address, brokerName } of await this.#findMasters()) {
      const { readQueues = 0 } = (await connection.direct.findTopic(address, PRICES)) ?? {};
      for (let id = 0; id < readQueues; id++) queues.push([prng.next(), address, brokerName, id]);
    }
    let isAtEnd = true;
    for (const [, address, name, queueId] of queues.sort(([one], [other]) => one - other)) {
      if (!(await this.#readQueue(read, address, `${name}:${queueId}`, queueId))) isAtEnd = false;
    }
    return isAtEnd;
  }

  async #readQueue(read: Reading, address: string, name: string, queueId: number) {
    for (;;) {
      const queueOffset = read.offsets.get(name) ?? 0;
      const place = { topic: PRICES, consumerGroup: TOOLS_GROUP, queueId, queueOffset };
      const { body, header } = await this.#remoting.request(address, brokerRequests.PULL_MESSAGE, {
        header: pullHeader(place),
        outcomes: [PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY],
      });
      for (const record of decodeRecords(body)) this.#note(read, ...parse(record.body));
      read.offsets.set(name, header.nextBeginOffset);
      await read.afterPull?.();
      if (header.nextBeginOffset >= header.maxOffset) return true;
      if (header.nextBeginOffset === queueOffset) return false;
    }
  }

  #note(read: Reading, name: string, number: number): void {
    const former = read.seen.get(name) ?? 0;
    const isLate = this.#keys.find((key) => key.name === name)?.doubtful.has(number) === true;
    if (number < former && !isLate) this.problems.push(`${name} went from ${former} to ${number}`);
    read.seen.set(name, number);
  }

  /** `least` has the write of each key that the reader must have, or a later one. */
  #compare(who: string, seen: Seen, least: readonly number[]): string[] {
    return this.#keys.flatMap(({ deletions, doubtful, name }, at) => {
      const [got, owed = 0] = [seen.get(name), least[at]];
      if (got === undefined) {
        const mayBeDeleted = deletions.values().some((it) => it >= owed || doubtful.has(it));
        return owed === 0 || mayBeDeleted ? [] : `${who} lacks ${name}`;
      }
      return got >= owed || doubtful.has(got) ? [] : `${who} has ${got} of ${name}, not ${owed}`;
    });
  }

  async #showLayouts(): Promise<string> {
    const { direct } = this.#parts.connection;
    const masters = await this.#findMasters();
    const all = await Promise.all(masters.map((it) => direct.findKeyLayout(it.address, PRICES)));
    return JSON.stringify(all.map((layout) => layout?.groups));
  }

  /** Throws unless each broker group has one. */
  async #findMasters() {
    const { connection, listGroups } = this.#parts;
    const { all } = await admin.lookUpMasters(connection);
    return listGroups().map((name) => {
      const master = all.find(({ brokerName }) => brokerName === name);
      if (master === undefined) throw new Error(`Cannot find the master of ${name}`);
      return master;
    });
  }
}

interface Reading {
  readonly seen: Seen;
  readonly offsets: Map<string, number>;
  readonly afterPull: (() => Promise<void>) | undefined;
}

/** No fault excuses such a refusal, whether it comes from the client or from a broker. */
function isIllegalMessage(error: unknown): error is Error {
  if (error instanceof Failure) return error.name === 'IllegalMessage';
  return error instanceof RemoteRefusal && error.code === responseCodes.MESSAGE_ILLEGAL;
}

function parse(body: Buffer): [name: string, number: number] {
  const [name = '', number] = body.toString().split(' ');
  return [name, Number(number)];
}
