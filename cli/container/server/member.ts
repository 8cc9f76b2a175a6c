/**
 * One broker of a container, across all its restarts. If the broker fails, it is started again from its
 * file, as a supervisor would restart a process. The pause before a restart doubles with each
 * consecutive failure. A broker that is blocked, or that does not stop, is ended by force.
 */
import { backOffMs, type Clock, type Log, type Timer } from '../../../runtime/mod.ts';

const PAUSES = { firstMs: 1000, maxMs: 60_000 };
const CHECK_MS = 1000;
/**
 * A broker counts as blocked after this many checks without a heartbeat. The limit counts checks, not
 * time. With a time limit, a pause of the whole process would make every broker look blocked.
 */
const BLOCKED_CHECKS = 30;
const STOP_MS = 60_000;

export interface MemberParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly open: () => Promise<HostedBroker>;
  /** The number of brokers in the container, which share its memory and open files. */
  readonly parts: () => number;
  readonly onFailure: () => void;
}

export class Member {
  readonly name: string;
  /** The facts from the broker's file, as read at the last start. */
  facts: BrokerFacts;
  readonly #parts: MemberParts;
  /** Undefined after a failure, until the broker's file has been read again. */
  #broker: HostedBroker | undefined;
  #failures = 0;
  #pause: Timer | undefined;
  #restarting: Promise<void> | undefined;
  #isClosed = false;

  constructor(parts: MemberParts, broker: HostedBroker) {
    this.name = formatIdentity(broker.facts.identity);
    this.facts = broker.facts;
    this.#parts = parts;
    this.#broker = broker;
  }

  /** Rejects if the broker cannot start. A failed first start is not retried. */
  async start(): Promise<void> {
    const broker = this.#broker;
    if (broker === undefined) return;
    const { clock, parts } = this.#parts;
    await broker.start(parts());
    const startMs = clock.monotonicMs();
    const watch = abortWhenBlocked(clock, broker);
    void broker.ended.then((error) => {
      watch.cancel();
      if (clock.monotonicMs() - startMs > PAUSES.maxMs) this.#failures = 0;
      this.#onFailure(error);
    });
  }

  ready(): boolean {
    return this.#broker?.ready() === true;
  }

  inherit(changes: Inherited): void {
    this.#broker?.inherit(changes);
  }

  printMetrics(): Promise<string> {
    return this.#broker?.printMetrics() ?? Promise.resolve('');
  }

  /**
   * Resolves when the broker's ports and store are free, or after `STOP_MS`. The result is the error if
   * the broker did not stop cleanly.
   */
  async close(): Promise<Error | undefined> {
    this.#isClosed = true;
    this.#pause?.cancel();
    const late = Promise.withResolvers<Error>();
    const timer = this.#parts.clock.after(STOP_MS, () => {
      const reason = new Error(`The broker has not stopped within ${STOP_MS} ms`);
      this.#broker?.abort(reason);
      late.resolve(reason);
    });
    const error = await Promise.race([this.#stop(), late.promise]);
    timer.cancel();
    return error;
  }

  async #stop(): Promise<Error | undefined> {
    await this.#restarting;
    return this.#broker?.close();
  }

  #onFailure(error: unknown): void {
    if (this.#isClosed) return;
    const { clock, log, onFailure } = this.#parts;
    const pauseMs = backOffMs(PAUSES, this.#failures++);
    this.#broker = undefined;
    onFailure();
    log.error('A broker has failed, and is started again', { broker: this.name, pauseMs, error });
    this.#pause = clock.after(pauseMs, () => {
      this.#restarting = this.#restart().catch((cause: unknown) => this.#onFailure(cause));
    });
  }

  async #restart(): Promise<void> {
    const broker = await this.#parts.open();
    const name = formatIdentity(broker.facts.identity);
    if (name !== this.name) {
      await broker.close();
      throw new Error(
        `Cannot start ${this.name} again: its file is now that of ${name}. Remove the broker, then add the file`,
      );
    }
    this.#broker = broker;
    this.facts = broker.facts;
    if (!this.#isClosed) await this.start();
  }
}

function abortWhenBlocked(clock: Clock, broker: HostedBroker): Timer {
  let seen = broker.beats();
  let checks = 0;
  return clock.every(CHECK_MS, () => {
    const beats = broker.beats();
    checks = beats === seen ? checks + 1 : 0;
    seen = beats;
    if (checks !== BLOCKED_CHECKS) return;
    broker.abort(new Error(`The broker has been blocked for ${checks * CHECK_MS} ms`));
  });
}

/** How `mqadmin removeBroker` identifies a broker. */
export interface BrokerIdentity {
  readonly clusterName: string;
  readonly brokerName: string;
  readonly brokerId: number;
}

/** Option values by key. Each applies unless the broker's own file sets the key. */
export type Inherited = Readonly<Record<string, unknown>>;

/** Reads the file of a broker, and starts nothing yet. Rejects if the file is missing or wrong. */
export type OpenBroker = (file: string, inherited: Inherited) => Promise<HostedBroker>;

export interface BrokerFacts {
  readonly identity: BrokerIdentity;
  /** Two brokers must not share these. The container checks, because locks can fail on a full disk. */
  readonly logFolders: readonly string[];
  readonly needsSignatures: boolean;
}

/**
 * A broker as its container sees it. The container does not know how a broker runs: in production
 * each has a thread (`cli/container/`), in tests it may be a fake.
 */
export interface HostedBroker {
  readonly facts: BrokerFacts;
  /**
   * Resolves when the broker's ports and store are free again. The result is the error if the broker
   * has failed, and undefined after `close`.
   */
  readonly ended: Promise<Error | undefined>;
  /** Resolves when the broker listens. The broker may use 1/`parts` of the memory and open files. */
  start(parts: number): Promise<void>;
  ready(): boolean;
  /** A counter that grows several times a second after `start`. It stops if the broker is blocked. */
  beats(): number;
  inherit(changes: Inherited): void;
  /** The broker's metrics in the text format; empty if the broker does not answer in time. */
  printMetrics(): Promise<string>;
  /** Stops the broker cleanly, and resolves like `ended`. */
  close(): Promise<Error | undefined>;
  /** Ends the broker as if it had failed. A system call in progress delays the end until it returns. */
  abort(reason: Error): void;
}

export function formatIdentity({ clusterName, brokerName, brokerId }: BrokerIdentity): string {
  return `${clusterName}:${brokerName}:${brokerId}`;
}
