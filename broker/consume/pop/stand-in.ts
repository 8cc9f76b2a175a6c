/**
 * POP on a configured slave whose master is down. The slave cannot write the journal or retry topics.
 * So it starts at the committed offsets, keeps its pops in memory, and commits the offset of the oldest
 * unacknowledged message. The master later continues there, and delivers the later messages again.
 */
import type { Timer } from '../../../runtime/mod.ts';
import type { PopParts } from './parts.ts';
import type { ServedSession } from './session.ts';
import { PopState } from './state.ts';

const COMMIT_MS = 50;

export class StandIn implements ServedSession {
  readonly state: PopState = new PopState();
  readonly journal: ServedSession['journal'] = { hasUnsaved: false, keepMessage: () => undefined };
  readonly answers: ServedSession['answers'] = { whenSafe: (answer) => Promise.resolve(answer) };
  readonly #parts: Pick<PopParts, 'clock' | 'offsets'>;
  readonly #timer: Timer;

  constructor(parts: Pick<PopParts, 'clock' | 'offsets'>) {
    this.#parts = parts;
    this.#timer = parts.clock.every(COMMIT_MS, () => this.#commit());
  }

  close(): void {
    this.#timer.cancel();
    this.#commit();
  }

  #commit(): void {
    const { offsets } = this.#parts;
    const { unexported, unsaved } = this.state;
    const acked = Array.from(unsaved.changed, ({ queue }) => queue);
    for (const queue of new Set([...unsaved.moved, ...acked])) {
      const { group, queueId, topic } = queue;
      this.state.follow(queue, offsets.find(topic, group, queueId));
      if (queue.next === undefined) continue;
      queue.committed = Math.min(queue.next, queue.oldestOffset);
      offsets.commit(topic, group, queueId, queue.committed);
    }
    for (const sets of [unsaved, unexported]) for (const set of Object.values(sets)) set.clear();
  }
}
