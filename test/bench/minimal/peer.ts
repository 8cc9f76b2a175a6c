/** A connection that cuts its input into frames, and writes its output once a turn. */

import { FrameCutter, type OnFrame } from '../../../network/remoting/mod.ts';
import type { Connection, ConnectionEvents } from '../../../runtime/mod.ts';

export type Accept = (connection: Connection) => ConnectionEvents;
export const NO_EVENTS: ConnectionEvents = { onData() {}, onDrain() {}, onClose() {} };

/** No load has more on its way. */
const OUTPUT_BYTES = 512 * 1024;

export class Peer {
  output: Buffer = Buffer.allocUnsafeSlow(OUTPUT_BYTES);
  readonly events: ConnectionEvents;
  readonly #connection: Connection;
  /** Former outputs. TLS reports no write as sent at once. */
  readonly #lent: Buffer[] = [];
  readonly #free: Buffer[] = [];
  #end = 0;

  constructor(connection: Connection, onFrame: OnFrame) {
    const cutter = new FrameCutter();
    this.#connection = connection;
    const onDrain = (): void => void this.#free.push(...this.#lent.splice(0));
    this.events = { ...NO_EVENTS, onDrain, onData: (bytes) => cutter.push(bytes, onFrame) };
  }

  /** Adds `head` and room for `moreBytes` to the output; returns where `head` begins. */
  add(head: Buffer, moreBytes = 0): number {
    const at = this.#end;
    if (at === 0) setImmediate(this.#flush);
    this.output.set(head, at);
    this.#end += head.length + moreBytes;
    return at;
  }

  readonly #flush = (): void => {
    const isSent = this.#connection.write(this.output.subarray(0, this.#end));
    this.#end = 0;
    if (isSent) return;
    this.#lent.push(this.output);
    this.output = this.#free.pop() ?? Buffer.allocUnsafeSlow(OUTPUT_BYTES);
  };
}

/** A number that has the same position and width in all frames of a kind. */
export class Field {
  readonly #at: number;
  readonly #digits: number;

  constructor(frame: Buffer, name: string) {
    const found = new RegExp(`"${name}":"?(\\d+)`, 'd').exec(frame.toString('latin1'));
    const [start = 0, end = 0] = found?.indices?.[1] ?? [];
    this.#at = start;
    this.#digits = end - start;
  }

  read(bytes: Buffer, frameStart: number): number {
    const start = frameStart + this.#at;
    let value = 0;
    for (let at = start; at < start + this.#digits; at++) {
      value = value * 10 + (bytes[at] as number) - 48;
    }
    return value;
  }

  /** `value` has at most 31 bits. */
  write(bytes: Buffer, frameStart: number, value: number): void {
    let at = frameStart + this.#at + this.#digits;
    for (let rest = value | 0; rest > 0; rest = (rest / 10) | 0) bytes[--at] = 48 + (rest % 10);
  }
}

/** The frame of a successful answer, without its body. */
export function answerHead(extFields: object, bodyBytes: number): Buffer {
  const header = JSON.stringify({ code: 0, extFields, flag: 1, opaque: 1_000_000_000 });
  const head = Buffer.from(`00000000${header}`);
  head.writeInt32BE(head.length - 4 + bodyBytes, 0);
  head.writeInt32BE(header.length, 4);
  return head;
}
