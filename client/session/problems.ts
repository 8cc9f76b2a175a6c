/**
 * Says once that a client cannot work, and once that it works again.
 *
 * A failure has a key, which names what fails: the name servers, a broker group, the reads of a topic.
 * It lasts until its key is cleared. All failures with the same cause and subject are one problem. A
 * problem ends when it has had no failure for `CALM_MS`, so that it does not flicker while one broker
 * refuses and another serves.
 *
 * Bound: the keys, which are a few for each topic and broker in use.
 */
import { type Facts, type Runtime, SampledWarning, type Timer } from '../../runtime/mod.ts';
import { causes, type ProblemCode } from './causes.ts';

const CALM_MS = 5000;

/** Why a client cannot work, and what to do about it. The client goes on trying. */
export class ClientProblem extends Error {
  override readonly name = 'ClientProblem';
  readonly code: ProblemCode;

  constructor(code: ProblemCode, detail: string) {
    super(`${detail.replace(/\.$/, '')}. ${causes[code].sentence}. ${causes[code].nextStep}`);
    this.code = code;
  }
}

export interface Sighting {
  readonly key: string;
  /** What could not be done, and the words of the server or the system. */
  readonly detail: string;
  /** A topic or a broker group, if each one is a problem of its own. */
  readonly subject?: string | undefined;
  /** If true, the cause gets its `patienceMs`. */
  readonly hasWorked?: boolean;
}

interface Failing {
  readonly sinceMs: number;
  /** The key in `#said`, once the failure has been reported. */
  id?: string;
}

interface Said {
  readonly code: ProblemCode;
  readonly detail: string;
  calm?: Timer | undefined;
}

export class Problems {
  readonly #runtime: Runtime;
  readonly #facts: Facts;
  readonly #onProblem: ((problem: ClientProblem) => void) | undefined;
  readonly #failing = new Map<string, Failing>();
  readonly #said = new Map<string, Said>();
  readonly #removals: SampledWarning;
  #isClosed = false;

  constructor(runtime: Runtime, facts: Facts, onProblem?: (problem: ClientProblem) => void) {
    this.#runtime = runtime;
    this.#facts = facts;
    this.#onProblem = onProblem;
    this.#removals = new SampledWarning(runtime, causes.MessagesRemoved.sentence);
  }

  get hasFailures(): boolean {
    return this.#failing.size > 0;
  }

  /** The problems that were reported and have not ended. */
  get open(): string[] {
    return Array.from(this.#said.values(), ({ code, detail }) => `${code}: ${detail}`);
  }

  raise(code: ProblemCode, { key, detail, subject = '', hasWorked = false }: Sighting): void {
    if (this.#isClosed) return;
    const { patienceMs } = causes[code];
    const nowMs = this.#runtime.clock.monotonicMs();
    const failing = this.#failing.get(key) ?? { sinceMs: nowMs };
    this.#failing.set(key, failing);
    // A restarting server fails in several ways. Only a cause that needs no patience is news.
    if (failing.id !== undefined && patienceMs > 0) return;
    if (hasWorked && nowMs - failing.sinceMs < patienceMs) return;
    const [former, id] = [failing.id, `${code} ${subject}`];
    failing.id = id;
    if (former !== undefined && former !== id) this.#endIfCalm(former);
    this.#say(id, code, detail);
  }

  clear(key: string): void {
    const id = this.#failing.get(key)?.id;
    this.#failing.delete(key);
    if (id !== undefined) this.#endIfCalm(id);
  }

  clearAll(isOver: (key: string) => boolean): void {
    for (const key of this.#failing.keys()) if (isOver(key)) this.clear(key);
  }

  /** A removal is an event and has no end. The application hears of each, the log of one a minute. */
  noteRemoved(detail: string): void {
    const { nextStep } = causes.MessagesRemoved;
    this.#removals.raise({ ...this.#facts, problem: detail, nextStep });
    this.#onProblem?.(new ClientProblem('MessagesRemoved', detail));
  }

  /** Requests that fail because the client closes are no problems. */
  close(): void {
    this.#isClosed = true;
    this.#failing.clear();
    for (const { calm } of this.#said.values()) calm?.cancel();
  }

  #say(id: string, code: ProblemCode, detail: string): void {
    const said = this.#said.get(id);
    if (said !== undefined) {
      said.calm?.cancel();
      said.calm = undefined;
      return;
    }
    this.#said.set(id, { code, detail });
    const { sentence, nextStep } = causes[code];
    this.#runtime.log.warn(sentence, { ...this.#facts, problem: detail, nextStep });
    this.#onProblem?.(new ClientProblem(code, detail));
  }

  #endIfCalm(id: string): void {
    const said = this.#said.get(id);
    if (said === undefined || this.#failing.values().some((failing) => failing.id === id)) return;
    said.calm ??= this.#runtime.clock.after(CALM_MS, () => {
      this.#said.delete(id);
      // It is a warning, so that it appears wherever the problem has appeared.
      const facts = { ...this.#facts, was: causes[said.code].sentence, problem: said.detail };
      this.#runtime.log.warn('A problem of the client has ended', facts);
    });
  }
}
