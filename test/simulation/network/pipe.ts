/**
 * One direction of a simulated connection. Bytes keep their order; where they are cut and when they
 * arrive is drawn from the seed. Bytes that fit into the window are copied at once. The rest stays
 * in the sender's buffer, which must not change until it is sent.
 */
import { assert } from '../../../runtime/mod.ts';
import { Bandwidth } from '../core/bandwidth.ts';
import type { Process } from '../core/process.ts';
import type { Scheduled } from '../core/scheduler.ts';
import type { SharedNetwork } from './shared-network.ts';

/** Bytes that the kernels and the network between them take before a sender must wait. */
const WINDOW_BYTES = 128 * 1024;
const DELIVERY_BYTES_MAX = 64 * 1024;
/** With a limited bandwidth, a long write arrives in parts of this size. */
const PACKET_BYTES = 4096;
/** Lost bytes are sent again after about this long. */
const RESEND_US = 100_000;
/**
 * Delivered buffers are filled with this afterwards, so that code which keeps one fails its test.
 */
const OVERWRITTEN = 0xdb;
const borrowed = Buffer.alloc(DELIVERY_BYTES_MAX);

interface Lent {
  readonly bytes: Buffer;
  readonly asWritten: Buffer;
  readonly writtenUs: number;
}

interface Segment {
  bytes: Buffer;
  readonly atUs: number;
}

/** Who is at the far end, and whether bytes can get there. */
export interface Receiver {
  isPaused(): boolean;
  /** `gone`: nobody takes bytes any more. `unreachable`: try again later. */
  state(): 'there' | 'gone' | 'unreachable';
  input(bytes: Buffer): void;
  end(): void;
  broken(): void;
}

export interface Sender {
  /** The sender may reuse all lent buffers. */
  left(): void;
  /** The far end takes nothing more. */
  refused(): void;
}

export class Pipe {
  readonly #network: SharedNetwork;
  readonly #from: Process;
  readonly #to: Process;
  readonly #distanceUs: number;
  readonly #bandwidth: Bandwidth;
  #sender: Sender | undefined;
  #receiver: Receiver | undefined;
  #lent: Lent[] = [];
  #lentBytes = 0;
  #segments: Segment[] = [];
  #segmentBytes = 0;
  #lastAtUs = 0;
  #tail: 'open' | 'end' | 'reset' = 'open';
  #isOver = false;
  #delivery: Scheduled | undefined;
  #isAdvancing = false;

  constructor(network: SharedNetwork, from: Process, to: Process, distanceUs: number) {
    this.#distanceUs = distanceUs;
    this.#network = network;
    this.#from = from;
    this.#to = to;
    this.#bandwidth = new Bandwidth(network.faults);
  }

  join(sender: Sender, receiver: Receiver): void {
    this.#sender = sender;
    this.#receiver = receiver;
  }

  get unsentBytes(): number {
    return this.#lentBytes;
  }

  /** Bytes that the far end has not read. */
  get unreadBytes(): number {
    return this.#segmentBytes;
  }

  write(bytes: Buffer): boolean {
    const { prng, faults } = this.#network;
    if (this.#tail !== 'open') return true;
    if (bytes.length === 0) return this.#lentBytes === 0;
    const copy = Buffer.from(bytes);
    const fits = this.#lentBytes === 0 && this.#segmentBytes + bytes.length <= WINDOW_BYTES;
    if (fits && !prng.chance(faults.lendPercent, 100)) {
      this.#send(copy, this.#from.nowUs);
      return true;
    }
    this.#lent.push({ bytes, asWritten: copy, writtenUs: this.#from.nowUs });
    this.#lentBytes += bytes.length;
    this.#advanceSoon();
    return false;
  }

  /** No more will be written. Lent bytes are still sent. */
  end(): void {
    if (this.#tail !== 'open') return;
    this.#tail = 'end';
    this.#deliverAt(this.#arrivalUs());
  }

  /** Drops unsent bytes. Sent bytes still arrive; if `broken`, only a part of them. */
  abandon(broken: boolean): void {
    this.#lent = [];
    this.#lentBytes = 0;
    if (broken) {
      const kept = this.#network.prng.below(this.#segments.length + 1);
      this.#segments = this.#segments.slice(0, kept);
      this.#segmentBytes = this.#segments.reduce((sum, { bytes }) => sum + bytes.length, 0);
    }
    if (this.#tail !== 'reset') this.#tail = broken ? 'reset' : 'end';
    this.#deliverAt(this.#arrivalUs());
  }

  /** Drops all further bytes silently. */
  vanish(): void {
    this.#isOver = true;
    this.#lent = [];
    this.#segments = [];
    this.#delivery?.cancel();
  }

  /** The receiver takes input again. */
  resume(): void {
    this.#deliverAt(this.#network.scheduler.nowUs);
  }

  #send(bytes: Buffer, nowUs: number): void {
    if (!this.#bandwidth.isLimited) {
      this.#sendPacket(bytes, nowUs);
      return;
    }
    for (let at = 0; at < bytes.length; at += PACKET_BYTES) {
      const packet = bytes.subarray(at, at + PACKET_BYTES);
      this.#sendPacket(packet, nowUs + this.#bandwidth.take(packet.length, nowUs));
    }
  }

  #sendPacket(bytes: Buffer, sentUs: number): void {
    const atUs = this.#arrivalUs(sentUs);
    this.#lastAtUs = atUs;
    this.#segments.push({ bytes, atUs });
    this.#segmentBytes += bytes.length;
    this.#deliverAt(atUs);
  }

  /** Later than all before it: TCP keeps order. */
  #arrivalUs(sentUs = this.#from.nowUs): number {
    return Math.max(this.#lastAtUs, sentUs + this.#distanceUs + this.#network.delayUs());
  }

  #advanceSoon(): void {
    if (this.#isAdvancing || this.#lent.length === 0) return;
    this.#isAdvancing = true;
    const { scheduler, prng } = this.#network;
    scheduler.after(prng.between(1, 300), () => {
      this.#isAdvancing = false;
      this.#advance();
    });
  }

  #advance(): void {
    if (this.#isOver || this.#lent.length === 0) return;
    for (const { bytes, asWritten } of this.#lent) {
      assert(bytes.equals(asWritten), 'a lent buffer to be left alone until onDrain');
    }
    while (this.#segmentBytes < WINDOW_BYTES) {
      const next = this.#lent.shift();
      if (next === undefined) break;
      this.#lentBytes -= next.asWritten.length;
      this.#send(next.asWritten, Math.max(next.writtenUs, this.#network.scheduler.nowUs));
    }
    if (this.#lent.length > 0) return;
    this.#sender?.left();
    if (this.#tail === 'end') this.#deliverAt(this.#arrivalUs());
  }

  /** At most one delivery is planned at a time: the earliest. */
  #deliverAt(atUs: number): void {
    if (this.#isOver || this.#delivery !== undefined) return;
    const { scheduler } = this.#network;
    this.#delivery = scheduler.after(Math.max(0, atUs - scheduler.nowUs), this.#onDue);
  }

  readonly #onDue = (): void => this.#to.whenFree(this.#deliver);

  readonly #deliver = (): void => {
    this.#delivery = undefined;
    const receiver = this.#receiver;
    if (receiver === undefined || this.#isOver) return;
    const { scheduler, prng } = this.#network;
    const state = receiver.state();
    if (state === 'unreachable') {
      this.#deliverAt(scheduler.nowUs + prng.between(RESEND_US / 2, RESEND_US));
    } else if (state === 'gone') {
      this.#isOver = true;
      this.#sender?.refused();
    } else if (this.#segments.length === 0) {
      this.#deliverTail(receiver);
    } else if (!receiver.isPaused()) {
      this.#deliverBytes(receiver);
    }
  };

  #deliverTail(receiver: Receiver): void {
    if (this.#tail === 'open' || this.#lent.length > 0) return;
    if (this.#tail === 'end' && receiver.isPaused()) return;
    this.#isOver = true;
    if (this.#tail === 'end') receiver.end();
    else receiver.broken();
  }

  #deliverBytes(receiver: Receiver): void {
    const { scheduler } = this.#network;
    const count = this.#takeArrived(this.#deliveryBytes());
    if (count > 0) {
      receiver.input(borrowed.subarray(0, count));
      // The method of `Buffer` checks its arguments for longer than this takes.
      Uint8Array.prototype.fill.call(borrowed, OVERWRITTEN, 0, count);
      this.#advanceSoon();
    }
    const next = this.#segments[0];
    if (next !== undefined) this.#deliverAt(Math.max(next.atUs, scheduler.nowUs + 1));
    else if (this.#tail !== 'open') this.#deliverAt(this.#arrivalUs());
  }

  #deliveryBytes(): number {
    const { prng, faults } = this.#network;
    return prng.chance(faults.cutPercent, 100) ? prng.between(1, 16) : DELIVERY_BYTES_MAX;
  }

  /** Moves up to `limit` bytes that are there by now into the borrowed buffer. */
  #takeArrived(limit: number): number {
    const { nowUs } = this.#network.scheduler;
    let count = 0;
    let whole = 0;
    for (const segment of this.#segments) {
      if (segment.atUs > nowUs || count === limit) break;
      const taken = Math.min(segment.bytes.length, limit - count);
      if (taken === segment.bytes.length) borrowed.set(segment.bytes, count);
      else segment.bytes.copy(borrowed, count, 0, taken);
      count += taken;
      if (taken < segment.bytes.length) {
        segment.bytes = segment.bytes.subarray(taken);
        break;
      }
      whole++;
    }
    this.#segments.splice(0, whole);
    this.#segmentBytes -= count;
    return count;
  }
}
