/**
 * The service for light queues and lite topics. A broker without light queues runs no timer for them,
 * and writes nothing.
 */
import { halvesOf, isLightName, liteQueueOf } from '../../../protocol/mod.ts';
import type { Timer } from '../../../runtime/mod.ts';
import type { JournalChange } from '../../../store/mod.ts';
import { LightJournal } from './light/light-journal.ts';
import { LightOffsets } from './light/light-offsets.ts';
import { LightPulls } from './light/light-pulls.ts';
import type { LightParts } from './light/parts.ts';
import { Upkeep } from './light/upkeep.ts';
import { LiteConsumers } from './lite-consumers.ts';

const TICK_MS = 5000;

export class LightService {
  readonly parts: LightParts;
  readonly journal: LightJournal;
  readonly offsets: LightOffsets;
  readonly pulls: LightPulls;
  readonly lite: LiteConsumers;
  readonly #upkeep: Upkeep;
  #isMaster = false;
  #tick: Timer | undefined;

  constructor(parts: LightParts) {
    this.parts = parts;
    this.journal = new LightJournal(parts);
    this.offsets = new LightOffsets(parts, this.journal);
    this.pulls = new LightPulls(parts, this.offsets);
    this.lite = new LiteConsumers(parts, this.journal);
    this.#upkeep = new Upkeep(parts, (changes) => this.remove(changes), this.journal);
    parts.store.observe({
      onLightArrival: (name) => this.#onArrival(name),
      onWatermark: () => this.#wake(),
      onLost: () => this.lite.onLost(),
    });
  }

  /** Call it when this broker has become the master. */
  start(): void {
    this.#isMaster = true;
    this.#upkeep.start();
    if (this.parts.store.light.count === 0) return;
    this.#adoptOffsets();
    this.#startTicks();
  }

  stop(): void {
    this.#isMaster = false;
    this.#tick?.cancel();
    this.#tick = undefined;
    this.#upkeep.stop();
    this.journal.giveUp();
    this.lite.forgetAll();
  }

  #onArrival(name: string): void {
    this.pulls.onArrival(name);
    if (!this.#isMaster) return;
    if (this.#tick === undefined) this.journal.mark();
    this.#startTicks();
    this.lite.onArrival(name);
  }

  prepareReplica(): Promise<void> {
    return this.#upkeep.appendMissingEnds();
  }

  #wake(): void {
    this.pulls.wake();
    this.lite.wakeSoon();
  }

  /** Appends changes that may remove queues. Returns false if the store refuses. */
  remove(changes: readonly JournalChange[]): boolean {
    // Clean up first: even if the store refuses the append, some of the changes may reach the log.
    for (const [kind, name] of changes) {
      if (kind !== 'remove') continue;
      this.lite.unlock(name);
      for (const group of this.parts.offsets.readersOf(name)) this.offsets.takeReset(name, group);
    }
    return this.journal.append(changes);
  }

  /** Removes the parent's lite topics. If the store refuses, `Upkeep` removes them later. */
  forgetTopic(parent: string): void {
    this.lite.forgetParent(parent);
    this.offsets.forgetResets((name) => name.startsWith(liteQueueOf(parent)));
    if (this.#tick !== undefined) this.journal.append([['removeAll', liteQueueOf(parent), '', 0]]);
  }

  forgetGroup(group: string): void {
    this.lite.forgetGroup(group);
    this.offsets.forgetResets((_, other) => other === group);
  }

  /** Returns false if the store refuses. */
  removeOffsets(group: string): boolean {
    if (this.#tick === undefined) return true;
    return this.journal.append([['removeGroup', '', group, 0]]);
  }

  /** Moves offsets that came from RocketMQ's file or from a RocketMQ master into the journal. */
  #adoptOffsets(): void {
    const { offsets, store, topics } = this.parts;
    for (const [key, queues] of offsets.toBody().offsetTable) {
      if (!isLightName(key) || offsets.pendingResets?.has(key) === true) continue;
      const [name, group] = halvesOf(key);
      if (topics.find(name) !== undefined) continue;
      if (store.light.nextOffset(name) > 0) this.journal.commit(name, group, queues.get(0) ?? 0);
      offsets.setEntry(key, undefined);
    }
  }

  #startTicks(): void {
    this.#tick ??= this.parts.clock.every(TICK_MS, () => this.#upkeep.runIfDue());
  }
}
