/** Messages that have left the disk, and can still be read. At most one feature keeps such messages. */
import type { KeyQuery } from '../../store/mod.ts';

export interface Archive {
  /** Undefined while the archive is not used. */
  readonly search: ArchiveSearch | undefined;
  readonly pastEnds: ArchivedEnds;
  /** For how long it keeps the messages of a topic without `retention.hours`; 0 if it keeps none. */
  readonly usualHours: number;
}

export interface ArchiveSearch {
  findRecord(logOffset: number): Promise<Buffer | undefined>;
  find(query: KeyQuery & KeyKind & { before: number; bytesMax: number }): Promise<Hits>;
}

export type KeyKind = Readonly<Record<'isTag' | 'isUnique', boolean>>;

export interface Hits {
  /** The newest record is first. */
  readonly records: Buffer[];
  /** True if the search ran out of time, so that older messages may be missing. */
  readonly isCut: boolean;
}

/** Where queues ended at a log offset that is no longer on the disk. */
export interface ArchivedEnds {
  prepare(logOffset?: number): void;
  find(topic: string, queueId: number): number | undefined;
}

export type FindArchive = () => Archive | undefined;
