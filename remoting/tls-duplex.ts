/**
 * The stream below a TLS socket. Node reports a write to such a stream as done only in the next turn
 * of the event loop, so a busy server would send one slice of a large answer in each turn. This
 * stream reports it at once.
 */
import type { TLSSocket } from 'node:tls';
import { type Clock, type Connection, ConnectionDuplex } from '../runtime/mod.ts';

/** After this many writes one waits for the next turn, so that a fast reader delays nobody. */
export const WRITES_IN_A_ROW = 64;

type Done = (error?: Error | null) => void;

export class TlsDuplex extends ConnectionDuplex {
  readonly #clock: Pick<Clock, 'endOfTurn'>;
  #finishWrite: (() => void) | undefined;
  /** One write of TLS may have several buffers. */
  #unsentBuffers = 0;
  #writes = 0;

  constructor(connection: Connection, clock: Pick<Clock, 'endOfTurn'>) {
    super(connection);
    this.#clock = clock;
  }

  /** `socket` uses this stream. If this undocumented access stops working, TLS is only slower. */
  reportTo(socket: TLSSocket): void {
    const wrap = propertyOf(propertyOf(socket, '_handle'), '_parentWrap');
    const [finish, handle] = [propertyOf(wrap, 'finishWrite'), propertyOf(wrap, '_handle')];
    if (typeof finish !== 'function' || !handle) return;
    this.#finishWrite = () => void Reflect.apply(finish, wrap, [handle, 0]);
  }

  override write(bytes: Buffer, done?: Done | BufferEncoding): boolean {
    const finish = this.#finishWrite;
    if (typeof done !== 'function') return super.write(bytes);
    if (finish === undefined) return super.write(bytes, done);
    this.#unsentBuffers++;
    return super.write(bytes, (error) => {
      if (error) done(error);
      else if (--this.#unsentBuffers > 0) return;
      else if (this.destroyed || ++this.#writes % WRITES_IN_A_ROW === 0) {
        this.#clock.endOfTurn(finish);
      } else finish();
    });
  }
}

function propertyOf(owner: unknown, name: string): unknown {
  return typeof owner === 'object' && owner !== null ? Reflect.get(owner, name) : undefined;
}
