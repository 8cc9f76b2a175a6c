/**
 * The broker's lock on one queue, which lets one member of a group consume the queue. A broker keeps a
 * lock for 60 s after its last renewal. Like Java's client, the member trusts the lock for half that
 * time. It also stops trusting the lock when the connection closes, because a restarted broker forgets
 * its locks. The member still releases a lock that it no longer trusts, because a new master may have
 * kept the lock.
 */

import type { ClientConnection } from '../../network/remoting/mod.ts';
import { lockAnswer, lockRequest } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { type Clock, sleep, type Timer } from '../../runtime/mod.ts';
import { type MessageQueue, showQueue } from '../messages/message.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import type { Hold } from './handling.ts';
import type { Member } from './member.ts';

const KEPT_MS = 60_000;
const TRUST_MS = KEPT_MS / 2;
const RENEW_MS = 10_000;
/** The pause between tries while another member has the lock, or no master accepts a release. */
const RETRY_MS = 1000;

const { LOCK_BATCH_MQ, UNLOCK_BATCH_MQ } = brokerRequests;

/** A connection's listeners cannot be removed, so each connection gets one listener for all locks. */
const locksByConnection = new WeakMap<ClientConnection, Set<QueueLock>>();

interface Grant {
  readonly address: string;
  readonly connection: ClientConnection;
  readonly untilMs: number;
}

export class QueueLock implements Hold {
  readonly #member: Member;
  readonly #queue: MessageQueue;
  readonly #clock: Clock;
  readonly #closed: AbortSignal;
  /** Until this time, a broker may keep the lock for this member. */
  #keptUntilMs = Number.NEGATIVE_INFINITY;
  #work = new AbortController();
  #grant: Grant | undefined;
  #timers: readonly Timer[] = [];
  #renewing: Promise<void> | undefined;

  constructor(member: Member, queue: MessageQueue, closed: AbortSignal) {
    this.#closed = closed;
    this.#member = member;
    this.#queue = queue;
    this.#clock = member.session.runtime.clock;
  }

  /** Aborted when the lock may be lost, and by `interrupt`. Each `acquire` makes a new signal. */
  get signal(): AbortSignal {
    return this.#work.signal;
  }

  get isHeld(): boolean {
    return this.#grant !== undefined && this.#clock.monotonicMs() < this.#grant.untilMs;
  }

  /** Gets the lock. While another member has it, calls `onTaken` and waits. Rejects if a call fails. */
  async acquire(signal: AbortSignal, onTaken: () => void): Promise<void> {
    this.#lose();
    let grant = await this.#ask();
    while (grant === undefined) {
      onTaken();
      await sleep(this.#clock, RETRY_MS, signal);
      grant = await this.#ask();
    }
    this.#work = new AbortController();
    this.#keep(grant);
    signal.throwIfAborted();
  }

  /** Tells the handler to stop. The lock is still renewed until `release`. */
  interrupt(reason: Error): void {
    this.#work.abort(reason);
  }

  /** Retries until a master confirms the release. If the consumer is closed, tries only once. */
  async release(): Promise<void> {
    this.#lose();
    // Waits for a running renewal, which would take the lock again if it arrived after the release.
    await this.#renewing;
    const request = { header: {}, body: this.#body() };
    while (this.#clock.monotonicMs() < this.#keptUntilMs) {
      const asked = this.#member.askMaster(this.#queue, UNLOCK_BATCH_MQ, request);
      if ((await unlessRefused(asked)) !== undefined) return;
      await sleep(this.#clock, RETRY_MS, this.#closed).catch(() => undefined);
      if (this.#closed.aborted) return;
      await unlessRefused(this.#member.session.routes.refresh(this.#queue.topic));
    }
  }

  /** Returns undefined if another member has the lock. */
  async #ask(): Promise<Grant | undefined> {
    const { session } = this.#member;
    const address = await this.#member.requireMaster(this.#queue);
    await session.greet(address);
    const connection = await session.remoting.connect(address);
    const untilMs = this.#clock.monotonicMs() + TRUST_MS;
    // Set this before the request, because the broker may grant the lock even if its answer is lost.
    this.#keptUntilMs = this.#clock.monotonicMs() + KEPT_MS;
    const { body } = await session.remoting.request(address, LOCK_BATCH_MQ, {
      header: {},
      body: this.#body(),
      what: `lock ${showQueue(this.#queue)}`,
    });
    const isGranted = lockAnswer.decode(body).lockOKMQSet.length > 0 && !connection.closed;
    return isGranted ? { address, connection, untilMs } : undefined;
  }

  #keep(grant: Grant): void {
    this.#forget();
    this.#grant = grant;
    QueueLock.#locksOf(grant.connection).add(this);
    const renew = (): void => {
      this.#renewing = this.#renew(grant);
    };
    this.#timers = [
      this.#clock.after(grant.untilMs - this.#clock.monotonicMs(), () => this.#lose()),
      this.#clock.every(RENEW_MS, renew),
    ];
  }

  async #renew(former: Grant): Promise<void> {
    try {
      const grant = await this.#ask();
      if (this.#grant !== former) return;
      // After a change of master the lock counts as lost: another member may have held it meanwhile.
      if (grant?.address === former.address && this.isHeld) this.#keep(grant);
      else this.#lose();
    } catch (error) {
      this.#member.report(error);
    }
  }

  #lose(): void {
    this.#forget();
    this.#work.abort(new Error(`The lock of ${showQueue(this.#queue)} may be lost`));
  }

  #forget(): void {
    for (const timer of this.#timers) timer.cancel();
    if (this.#grant !== undefined) locksByConnection.get(this.#grant.connection)?.delete(this);
    this.#grant = undefined;
  }

  #body(): Buffer {
    const { group: consumerGroup, session } = this.#member;
    const { clientId } = session;
    const mqSet = [this.#queue];
    return lockRequest.encode({ clientId, consumerGroup, mqSet, onlyThisBroker: false });
  }

  static #locksOf(connection: ClientConnection): Set<QueueLock> {
    const known = locksByConnection.get(connection);
    if (known !== undefined) return known;
    const locks = new Set<QueueLock>();
    locksByConnection.set(connection, locks);
    connection.onClose(() => {
      for (const lock of locks) lock.#lose();
    });
    return locks;
  }
}
