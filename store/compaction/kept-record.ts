/** A record of a compacted topic: its key, and whether it says that the key is deleted. */
import {
  crc32,
  javaHash,
  MalformedFrame,
  PROPERTY,
  PropertyList,
  RecordView,
} from '../../protocol/mod.ts';

export class KeptRecord {
  readonly view = new RecordView();
  readonly properties = new PropertyList();

  /** Shows the record at the start of `bytes`. Throws `MalformedFrame`. */
  read(bytes: Buffer): this {
    const { propertiesEnd, propertiesStart } = this.view.read(bytes);
    this.properties.read(bytes, propertiesStart, propertiesEnd);
    return this;
  }

  /** Like `read`; false unless it is a whole record that belongs at this place of its files. */
  readsAt(bytes: Buffer, position: number): boolean {
    try {
      const { view } = this.read(bytes);
      const { body, bodyCrc, logOffset } = view;
      return logOffset === position && (crc32(body, 0, body.length) & 0x7fff_ffff) === bodyCrc;
    } catch (error) {
      if (error instanceof MalformedFrame) return false;
      throw error;
    }
  }

  /** All of `KEYS`, as in RocketMQ. Empty if there is none; such a message is never removed. */
  get key(): string {
    return this.properties.get(PROPERTY.KEYS) ?? '';
  }

  get isTombstone(): boolean {
    return this.view.body.length === 0 || this.properties.get(PROPERTY.TOMBSTONE) === 'true';
  }

  get tagsCode(): number {
    return javaHash(this.properties.get(PROPERTY.TAGS) ?? '');
  }
}

/** Cuts consecutive records apart. Throws `MalformedFrame`. */
export function splitRecords(bytes: Buffer): Buffer[] {
  const [view, records] = [new RecordView(), [] as Buffer[]];
  for (let at = 0; at < bytes.length; at += view.size) {
    records.push(bytes.subarray(at, at + view.read(bytes, at).size));
  }
  return records;
}
