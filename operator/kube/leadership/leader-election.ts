/**
 * Elects the operator that may act, which is the holder of the Lease.
 *
 * Two operators never act at once, as long as no clock runs 50 % faster than another. The leader stops
 * acting `RENEW_MS` after the start of its last successful renewal, by its own monotonic clock. It
 * checks this deadline before every write, because the process may have been paused. Other operators
 * take over no sooner than `LEASE_MS` after they last saw the Lease change, by their own clocks. The
 * times in the Lease are only for people.
 */
import {
  type Clock,
  jittered,
  type Log,
  type Random,
  sleep,
  type Timer,
} from '../../../runtime/mod.ts';
import type { ApiServer, Call } from '../api/api-server.ts';
import { microTime } from '../api/events.ts';
import { requireObject } from '../api/responses.ts';
import { KubeError, LeadershipLostError, unlessBug } from '../errors.ts';
import { type KubeObject, keyText } from '../objects/object.ts';
import { collectionPath, objectPath, resources } from '../objects/resources.ts';

export const LEASE_MS = 15_000;
export const RENEW_MS = 10_000;
export const RETRY_MS = 2_000;
const RETRY_JITTER = 0.2;
const REQUEST_TIMEOUT_MS = 5_000;

export interface LeaseOptions {
  readonly namespace: string;
  readonly name: string;
  /** Unique for each process, even after a restart in the same pod. */
  readonly identity: string;
  /** Annotations that tell other operators about this one. */
  readonly marks?: Readonly<Record<string, string>>;
}

interface Lease extends KubeObject {
  /** May be absent if the Lease was created by hand. Nobody holds the Lease then. */
  readonly spec?: {
    readonly holderIdentity?: string | null;
    readonly leaseDurationSeconds?: number | null;
    readonly leaseTransitions?: number | null;
  };
}

interface Parts {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

export interface Leadership {
  readonly isLeading: boolean;
  /** Throws a `LeadershipLostError` if another process may have become the leader. */
  require(): void;
}

export class LeaderElection implements Leadership {
  readonly #parts: Parts;
  readonly #server: ApiServer;
  readonly #options: LeaseOptions;
  readonly #stopping = new AbortController();
  readonly #lost = new AbortController();
  /** The newest known version of the Lease, and when it was first seen. */
  #seen: { readonly lease: Lease; readonly sinceMs: number } | undefined;
  #leadsUntilMs = Number.NEGATIVE_INFINITY;
  #refusal: string | undefined;
  #running: Promise<void> | undefined;
  #watch: Timer | undefined;

  constructor(parts: Parts, server: ApiServer, options: LeaseOptions) {
    this.#parts = parts;
    this.#server = server;
    this.#options = options;
  }

  get isLeading(): boolean {
    return !this.#lost.signal.aborted && this.#parts.clock.monotonicMs() < this.#leadsUntilMs;
  }

  /** The API server's message if it permanently denies this process access to the Lease. */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  /** Aborted when this process stops leading. The process never leads again. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  require(): void {
    if (this.isLeading) return;
    this.#lose();
    throw this.#lost.signal.reason;
  }

  /** Resolves when this process leads; rejects if the process is stopped before that. */
  lead(): Promise<void> {
    return new Promise((resolve, reject) => {
      const { signal } = this.#stopping;
      signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
      this.#running = this.#run(resolve);
    });
  }

  /** Releases the Lease, so that another process need not wait. Call this after the last write. */
  async release(): Promise<void> {
    this.#stopping.abort(new Error('The election is over'));
    await this.#running;
    this.#watch?.cancel();
    const { isLeading } = this;
    this.#lose();
    if (!isLeading || this.#seen === undefined) return;
    try {
      await this.#patch(this.#seen.lease, { holderIdentity: null, leaseDurationSeconds: 1 });
    } catch (error) {
      unlessBug(error);
      // Other operators then have to wait until the Lease expires.
      this.#parts.log.warn('Lease not released', { error });
    }
  }

  async #run(onLeading: () => void): Promise<void> {
    const { clock, random, log } = this.#parts;
    const { signal } = this.#stopping;
    let hasLed = false;
    while (!signal.aborted && !this.#lost.signal.aborted) {
      const pauseMs = await this.#try();
      if (this.isLeading && !hasLed) {
        hasLed = true;
        log.info('Leading', { lease: keyText(this.#options), identity: this.#options.identity });
        onLeading();
      }
      const delayMs = Math.max(pauseMs, jittered(random, RETRY_MS, RETRY_JITTER));
      await sleep(clock, delayMs, signal).catch(() => undefined);
    }
  }

  /** Renews the Lease, or takes it if it is free. Returns the retry delay that the server asks for. */
  async #try(): Promise<number> {
    const startMs = this.#parts.clock.monotonicMs();
    try {
      if (await this.#holdLease(startMs)) this.#extend(startMs);
      this.#refusal = undefined;
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      // Report a missing permission or namespace. Otherwise this process would seem to wait normally.
      this.#refusal = [403, 404].includes(error.status) ? error.message : undefined;
      // Another process was faster, or there was no answer. Read the Lease again.
      const hasLed = this.#leadsUntilMs > Number.NEGATIVE_INFINITY;
      const facts = { lease: keyText(this.#options), message: error.message };
      this.#parts.log.warn(
        hasLed ? 'Lease not renewed' : 'Lease not taken, it does not act',
        facts,
      );
      return error.retryAfterMs ?? (await this.#readAgain());
    }
    return 0;
  }

  async #readAgain(): Promise<number> {
    try {
      await this.#readLease();
      return 0;
    } catch (error) {
      unlessBug(error);
      return error instanceof KubeError ? (error.retryAfterMs ?? 0) : 0;
    }
  }

  async #holdLease(nowMs: number): Promise<boolean> {
    const { identity } = this.#options;
    if (this.#seen === undefined || this.#holder() !== identity) await this.#readLease();
    if (this.#seen === undefined) {
      this.#observe(await this.#create());
      return true;
    }
    const { lease, sinceMs } = this.#seen;
    const holder = this.#holder();
    if (holder === identity) {
      this.#observe(await this.#patch(lease, {}));
      return true;
    }
    const durationMs = (lease.spec?.leaseDurationSeconds ?? LEASE_MS / 1_000) * 1_000;
    if (holder !== undefined && nowMs < sinceMs + durationMs) return false;
    const taken = {
      holderIdentity: identity,
      leaseDurationSeconds: LEASE_MS / 1_000,
      leaseTransitions: (lease.spec?.leaseTransitions ?? 0) + 1,
      acquireTime: microTime(this.#parts.clock.wallMs()),
    };
    this.#observe(await this.#patch(lease, taken));
    return true;
  }

  #holder(): string | undefined {
    return this.#seen?.lease.spec?.holderIdentity || undefined;
  }

  #extend(startMs: number): void {
    this.#leadsUntilMs = startMs + RENEW_MS;
    this.#watchEnd();
  }

  /** Sets a timer for the end of leadership. If the timer fires too early, it is set again. */
  #watchEnd(): void {
    const { clock } = this.#parts;
    this.#watch?.cancel();
    const leftMs = Math.max(1, this.#leadsUntilMs - clock.monotonicMs());
    this.#watch = clock.after(leftMs, () => {
      if (this.isLeading) this.#watchEnd();
      else this.#lose();
    });
  }

  #lose(reason = 'was not renewed'): void {
    if (this.#lost.signal.aborted) return;
    const lease = keyText(this.#options);
    this.#lost.abort(new LeadershipLostError(`Cannot go on: Lease "${lease}" ${reason}`));
  }

  #observe(lease: Lease): void {
    const isSame = this.#seen?.lease.metadata.resourceVersion === lease.metadata.resourceVersion;
    if (!isSame) this.#seen = { lease, sinceMs: this.#parts.clock.monotonicMs() };
    const holder = this.#holder() ?? this.#options.identity;
    if (this.isLeading && holder !== this.#options.identity) this.#lose(`is held by "${holder}"`);
  }

  async #readLease(): Promise<void> {
    try {
      const path = objectPath(resources.leases, this.#options);
      this.#observe(await this.#call({ method: 'GET', path }));
    } catch (error) {
      if (!(error instanceof KubeError) || error.status !== 404) throw error;
      this.#seen = undefined;
    }
  }

  #create(): Promise<Lease> {
    const { namespace, name, identity, marks } = this.#options;
    const now = microTime(this.#parts.clock.wallMs());
    const { apiVersion, kind } = resources.leases;
    return this.#call({
      method: 'POST',
      path: collectionPath(resources.leases, namespace),
      body: {
        apiVersion,
        kind,
        metadata: { name, namespace, annotations: marks },
        spec: {
          holderIdentity: identity,
          leaseDurationSeconds: LEASE_MS / 1_000,
          leaseTransitions: 0,
          acquireTime: now,
          renewTime: now,
        },
      },
    });
  }

  /** Fails if the Lease has changed since it was read. */
  #patch({ metadata }: Lease, spec: object): Promise<Lease> {
    const { uid, resourceVersion } = metadata;
    return this.#call({
      method: 'PATCH',
      path: objectPath(resources.leases, this.#options),
      contentType: 'application/merge-patch+json',
      body: {
        metadata: { uid, resourceVersion, annotations: this.#options.marks },
        spec: { ...spec, renewTime: microTime(this.#parts.clock.wallMs()) },
      },
    });
  }

  /** Calls the API server without retries. A late success must not count as a renewal in time. */
  async #call(call: Pick<Call, 'method' | 'path' | 'body' | 'contentType'>): Promise<Lease> {
    const block = await this.#server.call({
      ...call,
      isUrgent: true,
      isRepeatable: false,
      timeoutMs: REQUEST_TIMEOUT_MS,
    } as Call);
    return requireObject<Lease>(call, block);
  }
}

const SAMPLE_MS = 1_000;
const WINDOW_SAMPLES = 30;

/**
 * Measures the delay of the event loop. A process whose event loop was blocked must give up the lease.
 */
export class EventLoopDelay {
  readonly #delaysMs: number[] = [];
  readonly #timer: Timer;

  constructor(clock: Clock) {
    let dueMs = clock.monotonicMs() + SAMPLE_MS;
    this.#timer = clock.every(SAMPLE_MS, () => {
      const nowMs = clock.monotonicMs();
      this.#delaysMs.push(Math.max(0, nowMs - dueMs));
      if (this.#delaysMs.length > WINDOW_SAMPLES) this.#delaysMs.shift();
      dueMs = nowMs + SAMPLE_MS;
    });
  }

  /** The longest delay of the last half minute. */
  get worstMs(): number {
    return Math.max(0, ...this.#delaysMs);
  }

  stop(): void {
    this.#timer.cancel();
  }
}
