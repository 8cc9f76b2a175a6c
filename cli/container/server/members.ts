/**
 * The brokers of a container, by identity. Brokers are added and removed one at a time, so a broker
 * that is added again finds its ports and its store free. A change waits at most `CHANGE_MS_MAX` for
 * the previous one, because a broker's start may include a very long recovery.
 */
import { Failure } from '../../../protocol/mod.ts';
import type { Clock, Log } from '../../../runtime/mod.ts';
import {
  type BrokerFacts,
  formatIdentity,
  type HostedBroker,
  type Inherited,
  Member,
  type OpenBroker,
} from './member.ts';

/** The number is limited because each broker has its own thread and heap. */
const BROKERS_MAX = 64;
const WAITING_CHANGES_MAX = 16;
/** Maximum wait for the previous change. It is longer than a broker may take to stop. */
const CHANGE_MS_MAX = 70_000;

export interface MembersParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly openBroker: OpenBroker;
  readonly inherited: () => Inherited;
  readonly onFailure: (name: string) => void;
}

export class Members {
  readonly #parts: MembersParts;
  readonly #members = new Map<string, Member>();
  #lastChange: Promise<unknown> = Promise.resolve();
  #waiting = 0;
  #isClosed = false;

  constructor(parts: MembersParts) {
    this.#parts = parts;
  }

  get all(): Member[] {
    return [...this.#members.values()].sort((left, right) => (left.name < right.name ? -1 : 1));
  }

  /** Starts the brokers of `files` in parallel. If one cannot start, all of them are removed. */
  add(files: readonly string[]): Promise<void> {
    return this.#change(async () => {
      const added: Member[] = [];
      try {
        await requireAll(files.map(async (file) => void added.push(await this.#enter(file))));
        await requireAll(added.map((member) => member.start()));
      } catch (error) {
        await Promise.all(added.map((member) => this.#drop(member)));
        throw error;
      }
      for (const { name } of added) this.#parts.log.info('Broker added', { broker: name });
    });
  }

  /** Stops a broker cleanly. Its store stays on disk. */
  remove(name: string): Promise<void> {
    return this.#change(async () => {
      const member = this.#members.get(name);
      if (member === undefined) {
        const names = [...this.#members.keys()].join(', ') || 'no broker';
        throw new Failure('BrokerNotFound', `Cannot remove ${name}: the container has ${names}`);
      }
      await this.#drop(member);
      this.#parts.log.info('Broker removed', { broker: name });
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([this.#lastChange, ...this.all.map((member) => this.#drop(member))]);
  }

  #change(run: () => Promise<void>): Promise<void> {
    if (this.#isClosed || this.#waiting >= WAITING_CHANGES_MAX) {
      const why = this.#isClosed ? 'the container stops' : `${this.#waiting} changes are waiting`;
      return Promise.reject(new Failure('InternalError', `Cannot change the brokers: ${why}`));
    }
    this.#waiting++;
    const turn = Promise.withResolvers<void>();
    const change = this.#lastChange.then(() => {
      const timer = this.#parts.clock.after(CHANGE_MS_MAX, turn.resolve);
      return run().finally(() => {
        timer.cancel();
        turn.resolve();
      });
    });
    this.#lastChange = turn.promise.then(() => this.#waiting--);
    return change;
  }

  async #enter(file: string): Promise<Member> {
    const { clock, log, openBroker, inherited, onFailure } = this.#parts;
    const open = async (): Promise<HostedBroker> => {
      const opened = await openBroker(file, inherited());
      // Apply the inherited settings again, because a request may have changed them in the meantime.
      opened.inherit(inherited());
      return opened;
    };
    const broker = await open();
    const name = formatIdentity(broker.facts.identity);
    const why = this.#whyRefused(name, broker.facts);
    if (why !== undefined) {
      await broker.close();
      throw new Failure('InvalidParameter', `Cannot add the broker of ${file}: ${why}`);
    }
    const parts = (): number => this.#members.size;
    const member = new Member(
      { clock, log, open, parts, onFailure: () => onFailure(name) },
      broker,
    );
    this.#members.set(name, member);
    return member;
  }

  #whyRefused(name: string, { logFolders }: BrokerFacts): string | undefined {
    if (this.#isClosed) return 'the container stops';
    if (this.#members.has(name)) {
      return `the container already has ${name}; expected another brokerName or brokerId`;
    }
    for (const other of this.#members.values()) {
      const shared = other.facts.logFolders.find((folder) => logFolders.includes(folder));
      if (shared === undefined) continue;
      return `its log is in ${shared}, and ${other.name} uses it; expected its own storePathRootDir and storePathCommitLog`;
    }
    const isFull = this.#members.size >= BROKERS_MAX;
    return isFull ? `the container has ${BROKERS_MAX} brokers, which is the limit` : undefined;
  }

  async #drop(member: Member): Promise<void> {
    const error = await member.close();
    // If a broker is removed while it starts, both `add` and `remove` call this method.
    if (this.#members.get(member.name) !== member) return;
    this.#members.delete(member.name);
    if (error === undefined) return;
    this.#parts.log.error('A broker has ended with an error', { broker: member.name, error });
  }
}

/** Waits for all steps before it throws the first error, so that no step is still running. */
async function requireAll(steps: readonly Promise<void>[]): Promise<void> {
  for (const step of await Promise.allSettled(steps)) {
    if (step.status === 'rejected') throw step.reason;
  }
}
