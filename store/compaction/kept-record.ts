/** A record of a compacted topic: its key, and whether it says that the key is deleted. */
import {
  javaHash,
  PROPERTY,
  PropertyList,
  RECORD,
  RecordSeal,
  RecordView,
  SEAL_BYTES,
  viewOf,
  writeViewLong,
} from '../../protocol/mod.ts';
import { ScannedRecord } from '../log/log-scan.ts';

const scanned = new ScannedRecord();
const seal = new RecordSeal();

export class KeptRecord {
  readonly view = new RecordView();
  readonly properties = new PropertyList();

  /** Points this object to the record at the start of `bytes`. Throws `MalformedFrame`. */
  read(bytes: Buffer): this {
    const { propertiesEnd, propertiesStart } = this.view.read(bytes);
    this.properties.read(bytes, propertiesStart, propertiesEnd);
    return this;
  }

  /** Like `read`, but returns false unless `bytes` has an intact record that belongs at `position`. */
  readsAt(bytes: Buffer, position: number): boolean {
    const isWhole = scanned.read(bytes, viewOf(bytes), 0, bytes.length) > 0 && !scanned.isChanged;
    return isWhole && scanned.headerBytes === 0 && this.read(bytes).view.logOffset === position;
  }

  /** Writes a new position into the current record, which is in `bytes`, and updates its seal. */
  moveTo(bytes: Buffer, position: number): void {
    const { propertiesEnd, size } = this.view;
    const view = viewOf(bytes);
    writeViewLong(view, RECORD.logOffset, position);
    if (size - propertiesEnd === SEAL_BYTES) seal.at(bytes, view, 0, size).write(position, 0);
  }

  /** The whole property `KEYS`, as in RocketMQ. A message with an empty key is never removed. */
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

/** Splits consecutive records into one buffer each. Throws `MalformedFrame`. */
export function splitRecords(bytes: Buffer): Buffer[] {
  const view = new RecordView();
  const records: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += view.size) {
    records.push(bytes.subarray(at, at + view.read(bytes, at).size));
  }
  return records;
}
