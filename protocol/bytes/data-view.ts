/** `DataView`s of buffers. The hot path reads and writes numbers through them. */

/** A buffer and a view of the same bytes. */
export interface ViewedBuffer {
  readonly buffer: Buffer;
  readonly view: DataView;
}

/** A `DataView` of the buffer's bytes. */
export function viewOf(buffer: Buffer): DataView {
  return new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
}

const NOTHING = Buffer.alloc(0);

/** Keeps the view of the last buffer, because most frames share a buffer with others. */
export class ViewCache {
  #buffer: Buffer = NOTHING;
  #view: DataView = viewOf(NOTHING);

  of(buffer: Buffer): DataView {
    if (buffer !== this.#buffer) {
      this.#buffer = buffer;
      this.#view = viewOf(buffer);
    }
    return this.#view;
  }
}

/**
 * Memory for writes through a `DataView` whose speed matters. The view is longer than the buffer:
 * after one write to the last bytes of a view, V8 never again inlines that write.
 */
export function allocateWithView(bytes: number): ViewedBuffer {
  const { buffer: memory } = Buffer.allocUnsafeSlow(bytes + 8);
  return { buffer: Buffer.from(memory, 0, bytes), view: new DataView(memory) };
}

/** The bytes of a text that is kept for long. `Buffer.from` would keep Node's whole pool alive. */
export function unpooledBytes(text: string): Buffer {
  return Buffer.alloc(Buffer.byteLength(text), text);
}
