/**
 * Long polling, for pulls, pops, notifications and pops of lite topics. A request that found nothing is
 * held until the calling code releases it, it times out, or its client leaves. This file does the
 * bookkeeping; the calling code decides which events wake a request.
 *
 * The number and the memory of held requests are limited. At the limit, the caller must answer at once.
 * Requests with the same deadline share a timer.
 */
import type { ServerConnection } from '../../network/remoting/mod.ts';
import type { Clock, Timer } from '../../runtime/mod.ts';
import type { HeldMemory, Share } from './held-memory.ts';

export type ClientConnection = Pick<ServerConnection, 'closed' | 'remote'>;

export abstract class HeldRequest {
  /** Only `HeldRequests` writes these two fields. */
  deadline: Deadline<HeldRequest> | undefined = undefined;
  share: Share | undefined = undefined;

  abstract get connection(): ClientConnection;
  abstract get heldBytes(): number;
  /** Answers without further waiting. It is also called when the connection has closed. */
  abstract giveUp(): void;

  get isHeld(): boolean {
    return this.deadline !== undefined;
  }
}

interface Deadline<T> {
  readonly atMs: number;
  readonly timer: Timer;
  readonly requests: Set<T>;
}

export interface HoldingParts {
  readonly clock: Clock;
  readonly heldMemory: HeldMemory;
}

export class HeldRequests<T extends HeldRequest> {
  readonly #parts: HoldingParts;
  readonly #countMax: () => number;
  readonly #onReleased: (request: T) => void;
  readonly #deadlines = new Map<number, Deadline<T>>();
  readonly #byConnection = new WeakMap<ClientConnection, Set<T>>();
  #count = 0;

  /** `onReleased` must remove the request from the caller's own lists of requests to wake. */
  constructor(parts: HoldingParts, countMax: () => number, onReleased: (request: T) => void) {
    this.#parts = parts;
    this.#countMax = countMax;
    this.#onReleased = onReleased;
  }

  get count(): number {
    return this.#count;
  }

  all(): T[] {
    return [...this.#deadlines.values()].flatMap(({ requests }) => [...requests]);
  }

  /** `untilMs` is monotonic time. Returns false if there is no room, or the client has gone. */
  hold(request: T, untilMs: number, tenant: object | undefined): boolean {
    const { connection, heldBytes } = request;
    const free = this.#countMax() - this.#count;
    if (free <= 0 || connection.closed) return false;
    request.share = this.#parts.heldMemory.take(connection.remote, heldBytes, tenant, free);
    if (request.share === undefined) return false;
    request.deadline = this.#deadlines.get(untilMs) ?? this.#addDeadline(untilMs);
    request.deadline.requests.add(request);
    const others = this.#byConnection.get(connection);
    if (others === undefined) this.#byConnection.set(connection, new Set([request]));
    else others.add(request);
    this.#count++;
    return true;
  }

  /** Stops holding the request, but does not answer it. Does nothing if the request is not held. */
  release(request: T): void {
    const { deadline, share } = request;
    if (deadline === undefined || share === undefined) return;
    request.deadline = undefined;
    deadline.requests.delete(request);
    if (deadline.requests.size === 0) {
      deadline.timer.cancel();
      this.#deadlines.delete(deadline.atMs);
    }
    this.#byConnection.get(request.connection)?.delete(request);
    this.#parts.heldMemory.giveBack(share, request.heldBytes);
    this.#count--;
    this.#onReleased(request);
  }

  /** Answers the held requests of a connection that has closed or whose client must reconnect. */
  giveUpOn(connection: ClientConnection): void {
    this.#giveUp(this.#byConnection.get(connection) ?? []);
  }

  /** Answers some of a connection's held requests. */
  giveUpSome(connection: ClientConnection, isMeant: (request: T) => boolean): void {
    this.#giveUp(this.#byConnection.get(connection)?.values().filter(isMeant) ?? []);
  }

  giveUpAll(): void {
    for (const { requests } of this.#deadlines.values()) this.#giveUp(requests);
  }

  #addDeadline(atMs: number): Deadline<T> {
    const { clock } = this.#parts;
    const requests = new Set<T>();
    const delayMs = Math.max(0, atMs - clock.monotonicMs());
    const deadline = { atMs, requests, timer: clock.after(delayMs, () => this.#giveUp(requests)) };
    this.#deadlines.set(atMs, deadline);
    return deadline;
  }

  #giveUp(requests: Iterable<T>): void {
    for (const request of requests) {
      this.release(request);
      request.giveUp();
    }
  }
}
