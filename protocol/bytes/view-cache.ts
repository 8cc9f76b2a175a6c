/** A `DataView` of the buffer's bytes. */
export function viewOf(buffer: Buffer): DataView {
  return new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
}

const NOTHING = Buffer.alloc(0);

/** Keeps the view of the last buffer, because most frames share a buffer with others. */
export class LastView {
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
