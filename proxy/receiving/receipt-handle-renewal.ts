/**
 * Renews receipt handles, so that messages stay invisible while push consumers work on them. Each
 * renewal gives a message a new receipt handle, but the client keeps the first one. A "lease" maps the
 * first handle to the current one.
 *
 * If a client goes silent, its leases are left to expire and are not released. The client may have
 * moved to another proxy and may still work on the messages.
 */
import type { Call } from '../../network/grpc/mod.ts';
import type { NoteRefusal } from '../../network/remoting/mod.ts';
import { ORDERED_REVIVE_QUEUE } from '../../protocol/mod.ts';
import { type Clock, type Runtime, type Timer } from '../../runtime/mod.ts';
import { StatusError, statusFor } from '../api/status.ts';
import type { Client } from '../clients/client.ts';
import type { ProxyConfig } from '../config.ts';
import { type ReceiptHandle, visibleMs } from './receipt-handle.ts';
import type { Settlement } from './settlement.ts';

const LEASES_MAX = 500_000;
/** Leases beyond `LEASES_MAX` for groups that have few, so that one group cannot stop the others. */
const RESERVE = 50_000;
const FEW_LEASES = 1000;
/** Maximum parallel requests in one round of renewals or releases, and in all rounds together. */
const PARALLEL_REQUESTS = { ofRound: 256, ofAll: 1024 };

interface Lease {
  readonly client: Client;
  readonly firstPopMs: number;
  /**
   * The client's stream when the message was delivered; kept until the first renewal. If the stream has
   * broken by then, the message may never have arrived, and must not be renewed.
   */
  stream: Call | undefined;
  current: ReceiptHandle;
  /** Set while a request about the message is in flight. The promise never rejects. */
  busy: Promise<unknown> | undefined;
}

export class ReceiptHandleRenewal {
  readonly #clock: Clock;
  readonly #config: ProxyConfig;
  readonly #settlement: Settlement;
  readonly #noteRefusal: NoteRefusal;
  /** A new delivery of a message replaces the lease of the earlier one. */
  readonly #leases = new Map<string, Lease>();
  readonly #countByGroup = new Map<string, number>();
  readonly #byClient = new WeakMap<Client, Set<Lease>>();
  /** The leases of clients that have shut down, by broker, while a round of releases is under way. */
  readonly #released = new Map<string, Lease[]>();
  /** Keys of the running renewal rounds. Each pair of broker and group has an independent round. */
  readonly #renewing = new Set<string>();
  readonly #onFailure: (error: unknown) => void;
  readonly #timer: Timer;

  constructor(
    { clock, internalErrors }: Pick<Runtime, 'clock' | 'internalErrors'>,
    config: ProxyConfig,
    settlement: Settlement,
    noteRefusal: NoteRefusal,
  ) {
    this.#noteRefusal = noteRefusal;
    this.#clock = clock;
    this.#onFailure = (error) => void statusFor(internalErrors, 'a receipt handle', error);
    this.#config = config;
    this.#settlement = settlement;
    this.#timer = clock.every(config.renewSchedulePeriodMillis, () => this.#renewDue());
  }

  get size(): number {
    return this.#leases.size;
  }

  requireRoom(group: string): void {
    if (this.size < LEASES_MAX) return;
    const own = this.#countByGroup.get(group) ?? 0;
    if (own < FEW_LEASES && this.size < LEASES_MAX + RESERVE) return;
    this.#noteRefusal('unacknowledged', { group, own });
    throw new StatusError(
      'TOO_MANY_REQUESTS',
      `Cannot receive now: the push consumers of this proxy hold ${this.size} unacknowledged messages, ${own} of them in group ${group}`,
    );
  }

  add(client: Client, receipt: ReceiptHandle): void {
    const lease = {
      client,
      firstPopMs: receipt.handle.popMs,
      stream: client.telemetry,
      current: receipt,
      busy: undefined,
    };
    const key = keyOf(receipt);
    const earlier = this.#leases.get(key);
    if (earlier !== undefined) this.#remove(key, earlier);
    this.#count(receipt.group, 1);
    this.#leases.set(key, lease);
    if (this.#byClient.get(client)?.add(lease) === undefined) {
      this.#byClient.set(client, new Set([lease]));
    }
  }

  /** Calls `settle` with the current handle for the client's `receipt`. Success ends the lease. */
  settle<T>(receipt: ReceiptHandle, settle: (current: ReceiptHandle) => Promise<T>): Promise<T> {
    const lease = this.size === 0 ? undefined : this.#leases.get(keyOf(receipt));
    // The topic must match too, because access was checked only for the topic in the request.
    const fits =
      lease?.firstPopMs === receipt.handle.popMs && lease.current.topic === receipt.topic;
    return fits ? this.#end(lease, settle) : settle(this.#requireUnexpired(receipt));
  }

  /** Makes the messages of a client that has shut down visible soon, so that other clients get them. */
  releaseAll(client: Client): void {
    const own = this.#byClient.get(client) ?? [];
    for (const [broker, leases] of Map.groupBy(own, ({ current }) => current.handle.brokerName)) {
      const waiting = this.#released.get(broker);
      if (waiting === undefined) void this.#release(broker, leases);
      else for (const lease of leases) waiting.push(lease);
    }
  }

  /** Releases the leases at one broker, including those that other clients add meanwhile. */
  async #release(broker: string, leases: Lease[]): Promise<void> {
    const release = (current: ReceiptHandle) =>
      this.#settlement.changeInvisibleTime(current, this.#config.invisibleTimeMillisWhenClear);
    this.#released.set(broker, leases);
    while (leases.length > 0) {
      await this.#forEach(leases.splice(0), (lease) => this.#end(lease, release));
    }
    this.#released.delete(broker);
  }

  close(): void {
    this.#timer.cancel();
    this.#leases.clear();
  }

  #remove(key: string, lease: Lease): void {
    this.#leases.delete(key);
    this.#byClient.get(lease.client)?.delete(lease);
    this.#count(lease.current.group, -1);
  }

  #count(group: string, change: number): void {
    const count = (this.#countByGroup.get(group) ?? 0) + change;
    if (count > 0) this.#countByGroup.set(group, count);
    else this.#countByGroup.delete(group);
  }

  async #end<T>(lease: Lease, settle: (current: ReceiptHandle) => Promise<T>): Promise<T> {
    while (lease.busy !== undefined) await lease.busy;
    return this.#trackRequest(lease, settle(this.#requireUnexpired(lease.current)), () => {
      const key = keyOf(lease.current);
      if (this.#leases.get(key) === lease) this.#remove(key, lease);
    });
  }

  #trackRequest<T>(lease: Lease, request: Promise<T>, onSuccess: (result: T) => void): Promise<T> {
    // The error is ignored here, because the caller gets it from `request`.
    lease.busy = request
      .then(onSuccess, () => undefined)
      .then(() => {
        lease.busy = undefined;
      });
    return request;
  }

  /** Refuses an expired handle. Ordered messages are exempt, as another proxy may have renewed them. */
  #requireUnexpired(receipt: ReceiptHandle): ReceiptHandle {
    const lateMs = this.#clock.wallMs() - visibleMs(receipt);
    if (lateMs < 0 || receipt.handle.reviveQueueId === ORDERED_REVIVE_QUEUE) return receipt;
    throw new StatusError(
      'INVALID_RECEIPT_HANDLE',
      `INVALID_RECEIPT_HANDLE: the receipt handle is expired (${lateMs} ms ago), and the message is delivered again`,
    );
  }

  #renewDue(): void {
    const { renewAheadTimeMillis, renewMaxTimeMillis } = this.#config;
    const nowMs = this.#clock.wallMs();
    const due: Lease[] = [];
    for (const [key, lease] of this.#leases) {
      const leftMs = visibleMs(lease.current) - nowMs;
      if (leftMs > renewAheadTimeMillis || lease.busy !== undefined) continue;
      if (leftMs <= 0) this.#remove(key, lease);
      else if (isHeld(lease) && nowMs - lease.firstPopMs < renewMaxTimeMillis) {
        due.push(lease);
      }
    }
    const rounds = [...Map.groupBy(due, roundOf)].filter(([round]) => !this.#renewing.has(round));
    for (const [round] of rounds) this.#renewing.add(round);
    for (const [round, leases] of rounds) {
      void this.#forEach(leases, (lease) => this.#renew(lease)).then(() =>
        this.#renewing.delete(round),
      );
    }
  }

  async #renew(lease: Lease): Promise<void> {
    if (lease.busy !== undefined) return;
    const request = this.#settlement.changeInvisibleTime(
      this.#requireUnexpired(lease.current),
      this.#config.defaultInvisibleTimeMills,
    );
    await this.#trackRequest(lease, request, (renewed) => {
      lease.current = renewed;
      lease.stream = undefined;
    });
  }

  /** Runs `work` for a limited number of leases at a time. Skips leases that have ended meanwhile. */
  async #forEach(
    leases: readonly Lease[],
    work: (lease: Lease) => Promise<unknown>,
  ): Promise<void> {
    for (let start = 0, end = 0; start < leases.length; start = end) {
      const share = PARALLEL_REQUESTS.ofAll / (this.#renewing.size + this.#released.size);
      end += Math.min(Math.ceil(share), PARALLEL_REQUESTS.ofRound);
      const free = leases
        .slice(start, end)
        .filter((lease) => this.#leases.get(keyOf(lease.current)) === lease);
      await Promise.all(free.map((lease) => work(lease).catch(this.#onFailure)));
    }
  }
}

function isHeld({ client, stream }: Lease): boolean {
  return client.isAlive && (stream === undefined || stream === client.telemetry);
}

function roundOf({ current }: Lease): string {
  return `${current.handle.brokerName} ${current.group}`;
}

function keyOf({ group, handle, logOffset }: ReceiptHandle): string {
  return `${logOffset} ${handle.brokerName} ${group}`;
}
