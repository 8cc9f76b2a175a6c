/**
 * Which messages of a compacted topic have moved, computed from its generations. Pure.
 *
 * A message leaves its queue with the first later generation that gives its key another queue. It stays
 * hidden if the key returns, because the key may have got a newer value meanwhile. A message that was
 * never in the queue of its key does not move: nobody knows whether it is the newest.
 */
import type { LayoutEntry, ValueLoss } from '../../../protocol/bodies/mod.ts';
import { findKeyQueue, type KeyQueue, type PropertyLookup } from '../../../protocol/mod.ts';
import type { MovedKeys } from '../../../store/mod.ts';
import { placingHashOf } from '../../tables/topics/key-placement.ts';
import { type Generation, groupsOf, isSameQueue, versionOf } from './generations.ts';
import { listOpenLosses, movedGroupsOf } from './losses.ts';

/** The messages that have left one broker group with one generation. */
export interface Source {
  readonly leftAt: number;
  readonly brokerName: string;
}

export class Moves implements MovedKeys {
  readonly isMoving: boolean;
  readonly version: number;
  readonly #entry: LayoutEntry;
  readonly #brokerName: string;
  readonly #generations: readonly Generation[];
  readonly #moved: number;
  readonly #losses: readonly ValueLoss[];

  constructor(entry: LayoutEntry, brokerName: string) {
    this.#entry = entry;
    this.#brokerName = brokerName;
    this.#generations = entry.generations.filter(({ isLate }) => isLate !== true);
    this.#moved = entry.moved ?? 0;
    const hasTarget = entry.generations.length > 1 && groupsOf(entry).length > 0;
    this.isMoving = hasTarget && this.#moved < versionOf(entry);
    this.#losses = this.isMoving ? listOpenLosses(entry) : [];
    this.version = Math.min(this.#moved, ...this.#losses.map(({ after }) => after));
  }

  /** Whether lost values have come with generations that are dropped. Nobody knows their former queues. */
  get lacksSources(): boolean {
    return this.#losses.some(({ after }) => after < this.#entry.keptFrom);
  }

  /** Whether the source is asked only for values that another broker group has lost. */
  isAskedAgain({ brokerName, leftAt }: Source): boolean {
    return leftAt <= this.#moved && this.#losses.some((it) => it.brokerName !== brokerName);
  }

  /** Whether a message that has left with this version may still be missing in the queue of its key. */
  isOwed(keyHash: number, leftAt: number): boolean {
    if (leftAt > this.#moved) return true;
    const holder = findKeyQueue(movedGroupsOf(this.#entry), keyHash)?.brokerName;
    return this.#losses.some(({ after, brokerName }) => brokerName === holder && leftAt > after);
  }

  endOf(queueId: number): number {
    return this.#generations.at(-1)?.starts[queueId] ?? 0;
  }

  placeOf(queueId: number, offset: number, properties: PropertyLookup) {
    if (offset >= this.endOf(queueId)) return 'here';
    const leftAt = this.findLeftAt(queueId, offset, placingHashOf(properties));
    if (leftAt === undefined) return 'here';
    if (leftAt <= this.version) return 'left';
    // Without a layout, no queue takes the message over.
    return this.isMoving ? 'leaving' : 'here';
  }

  /** The version of the generation with which a message has left its queue. */
  findLeftAt(queueId: number, offset: number, keyHash: number): number | undefined {
    const generations = this.#generations;
    const queue = { brokerName: this.#brokerName, queueId };
    const at = generations.findLastIndex(({ starts }) => (starts[queueId] ?? 0) <= offset);
    const [own, ...later] = generations.slice(Math.max(at, 0));
    if (own === undefined) return undefined;
    if (isIn(queue, own, keyHash)) {
      return later.find((one) => one.groups.length > 0 && !isIn(queue, one, keyHash))?.version;
    }
    const { keptFrom, unplacedMs } = this.#entry;
    const isOfDropped = at < 0 && keptFrom > 0 && unplacedMs === undefined;
    return isOfDropped && own.groups.length > 0 ? own.version : undefined;
  }

  /** The queue that a key has now, if it is on this broker group. */
  findQueueId(keyHash: number, brokerName = this.#brokerName): number | undefined {
    const queue = findKeyQueue(groupsOf(this.#entry), keyHash);
    return queue?.brokerName === brokerName ? queue.queueId : undefined;
  }

  /** Where the own queues ended when the generation began. */
  endsAt(leftAt: number): readonly number[] {
    return this.#generations.find(({ version }) => version === leftAt)?.starts ?? [];
  }

  /** Where the messages of an own queue begin that may be newer than a leaving one. */
  startOf(queueId: number): number {
    return this.#entry.generations.find((it) => it.version > this.version)?.starts[queueId] ?? 0;
  }

  /** All that may have leaving messages. The newer messages of a key come first. */
  listSources(): Source[] {
    const open = this.#entry.generations.filter(({ version }) => version >= this.version);
    return open
      .map(({ version: leftAt }, at) => {
        const former = open.slice(0, at).flatMap(({ groups }) => groups);
        const names = new Set(former.map(({ brokerName }) => brokerName));
        return [...names].sort().map((brokerName) => ({ leftAt, brokerName }));
      })
      .reverse()
      .flat();
  }
}

function isIn(queue: KeyQueue, { groups }: Generation, keyHash: number): boolean {
  const found = findKeyQueue(groups, keyHash);
  return found !== undefined && isSameQueue(found, queue);
}
