/**
 * Reads the log for uploads. Damage fails the attempt and begins a repair. If it is still there after
 * ten minutes, and no copy is expected or the disk is full, the next attempt leaves it out.
 */
import type { Runtime } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import { LogFiles } from '../backup/log-files.ts';
import type { FileUploadParts } from './file-upload.ts';

const REPAIR_MS = 600_000;
const NO_BYTES = Buffer.alloc(0);

interface IntactLogParts {
  readonly runtime: Runtime;
  readonly store: Pick<MessageStore, 'isFull' | 'rawLog'>;
  readonly fileBytes: number;
}

/** In the part of the log that begins at `start`. */
interface Damage {
  readonly start: number;
  readonly sinceMs: number;
  /** In the order of the log. */
  readonly lost: { readonly from: number; readonly end: number }[];
}

export class IntactLog {
  readonly #parts: IntactLogParts;
  #damage: Damage | undefined;

  constructor(parts: IntactLogParts) {
    this.#parts = parts;
  }

  /** For one attempt to upload the log from `start` on. */
  open(start: number, signal: AbortSignal): FileUploadParts['log'] {
    const { fileBytes, runtime, store } = this.#parts;
    const lost = this.#damage?.start === start ? [...this.#damage.lost] : [];
    const files = new LogFiles({
      runtime,
      fileBytes,
      pathOf: (fileStart) => {
        signal.throwIfAborted();
        return store.rawLog.pathOf(fileStart);
      },
      onDamage: (offset, bytes = 1) => {
        if (!signal.aborted) this.#noteDamage(start, offset, bytes);
        return true;
      },
    });
    return {
      readRecords(from, end) {
        const next = lost.find((one) => one.end > from);
        if (next !== undefined && next.from <= from) {
          return Promise.resolve({ bytes: NO_BYTES, end: Math.min(end, next.end) });
        }
        return files.readRecords(from, Math.min(end, next?.from ?? end));
      },
    };
  }

  #noteDamage(start: number, offset: number, bytes: number): void {
    const { runtime, store } = this.#parts;
    const nowMs = runtime.clock.monotonicMs();
    if (this.#damage?.start !== start) this.#damage = { start, sinceMs: nowMs, lost: [] };
    const { lost, sinceMs } = this.#damage;
    const isCopyExpected = store.rawLog.check(offset, bytes);
    if (nowMs - sinceMs < REPAIR_MS || (isCopyExpected && !store.isFull)) return;
    const found = store.rawLog.findDamage(offset, offset + bytes);
    if (found === undefined || lost.some(({ from }) => from === found.from)) return;
    runtime.log.error('The commit log is damaged: tiered storage will lack these messages', found);
    lost.push(found);
    lost.sort((a, b) => a.from - b.from);
  }
}
