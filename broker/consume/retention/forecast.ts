/**
 * Forecasts when sends will be refused, if senders and readers go on at their present speeds. Pure.
 *
 * The used share of a disk says little about that, because a disk that needs room frees the files that
 * may go (`rule.ts`). What counts is the part of the log that must stay. It begins at the slowest reader
 * or the oldest unexpired file, whichever is later, but not after a hold. Sends are refused when that
 * part no longer fits.
 */
import type { Outlook } from '../../../store/mod.ts';

/** Samples that span less time than this say too little about speeds. */
const SPAN_MIN_MS = 15_000;
/** Readers keep up if their backlog is at most this share of what was sent between the samples. */
const KEEPING_UP_SHARE = 0.1;
/** A hold may work file by file, so it keeps up while it is at most this many files behind. */
const HOLD_LAG_FILES = 2;
const NEVER: Forecast = { fullInMs: Number.POSITIVE_INFINITY, bytesPerMs: 0 };

export interface Sample {
  readonly atMs: number;
  readonly logEnd: number;
  /** The log from this offset on stays until it expires; undefined if that is not known. */
  readonly waitedFrom: number | undefined;
  /** The log from this offset on stays even if it has expired. */
  readonly heldFrom: number;
  /** Bytes of compacted topics, which no retention frees. */
  readonly compactedBytes: number;
  /** The used bytes besides log and compacted topics: mostly queues and index. */
  readonly otherBytes: number;
}

export interface DiskState extends Pick<Outlook, 'expiries' | 'fileBytes' | 'retentionMs'> {
  readonly logStart: number;
  readonly logEnd: number;
  /** The bytes that can be written before sends are refused; negative on a full disk. */
  readonly roomBytes: number;
}

export interface Forecast {
  /** Infinite if the disk stays level. */
  readonly fullInMs: number;
  /** How fast the disk loses room that it cannot free. */
  readonly bytesPerMs: number;
}

/** The speeds in bytes a millisecond, and the log offset at which the disk is full if no file goes. */
interface Course {
  readonly disk: DiskState;
  readonly spanMs: number;
  readonly sentBytes: number;
  readonly logSpeed: number;
  readonly compactedSpeed: number;
  /** The bytes on the disk for each byte of the log. */
  readonly cost: number;
  readonly roomInLog: number;
}

/** `samples` are sorted by time. Returns undefined if they do not tell. */
export function forecastOf(samples: readonly Sample[], disk: DiskState): Forecast | undefined {
  const first = samples[0];
  const last = samples.at(-1);
  if (first === undefined || last === undefined) return undefined;
  if (last.atMs - first.atMs < SPAN_MIN_MS) return undefined;
  const course = courseOf(first, last, disk);
  const byExpiry = untilUnexpiredFill(course);
  const byReaders = untilBacklogFills(samples, course);
  if (byReaders === undefined && Number.isFinite(byExpiry.fullInMs)) return undefined;
  const waiting =
    byReaders !== undefined && byReaders.fullInMs > byExpiry.fullInMs ? byReaders : byExpiry;
  const isHoldBehind = last.logEnd - last.heldFrom > HOLD_LAG_FILES * disk.fileBytes;
  const holdSpeed = (last.heldFrom - first.heldFrom) / course.spanMs;
  const held = isHoldBehind ? untilFull(last.heldFrom, holdSpeed, course) : untilCompacted(course);
  return held.fullInMs < waiting.fullInMs ? held : waiting;
}

function courseOf(first: Sample, last: Sample, disk: DiskState): Course {
  const spanMs = last.atMs - first.atMs;
  const sentBytes = last.logEnd - first.logEnd;
  // The limits hide steps in the other bytes, as when a file is being deleted.
  const otherShare = (last.otherBytes - first.otherBytes) / Math.max(1, sentBytes);
  const cost = 1 + Math.min(1, Math.max(0, otherShare));
  const compactedBytes = Math.min(sentBytes, last.compactedBytes - first.compactedBytes);
  return {
    disk,
    spanMs,
    sentBytes,
    logSpeed: sentBytes / spanMs,
    compactedSpeed: Math.max(0, compactedBytes) / spanMs,
    cost,
    roomInLog: disk.roomBytes / cost,
  };
}

/** The forecast if only expired files go. */
function untilUnexpiredFill(course: Course): Forecast {
  const { expiries, logStart, retentionMs } = course.disk;
  let forecast = untilFull(logStart, 0, course);
  for (const { end, inMs } of expiries) {
    if (forecast.fullInMs < inMs) return forecast;
    forecast = untilFull(end, 0, course);
  }
  // From then on, messages expire as fast as they come.
  return forecast.fullInMs < retentionMs ? forecast : NEVER;
}

/** The forecast if only files go that nobody waits for. */
function untilBacklogFills(samples: readonly Sample[], course: Course): Forecast | undefined {
  const known = samples.flatMap(({ waitedFrom, ...sample }) =>
    waitedFrom === undefined ? [] : [{ ...sample, waitedFrom }],
  );
  const first = known[0];
  const last = known.at(-1);
  if (first === undefined || last === undefined) return undefined;
  if (last.logEnd - last.waitedFrom <= KEEPING_UP_SHARE * course.sentBytes) return NEVER;
  const spanMs = last.atMs - first.atMs;
  if (spanMs < SPAN_MIN_MS) return undefined;
  return untilFull(last.waitedFrom, (last.waitedFrom - first.waitedFrom) / spanMs, course);
}

/** The forecast if the log must stay from an offset that advances at `speed`. Files go only whole. */
function untilFull(keptFrom: number, speed: number, course: Course): Forecast {
  const { compactedSpeed, cost, disk, logSpeed, roomInLog } = course;
  const passedBytes = Math.max(0, keptFrom - disk.logStart);
  const freedBytes = passedBytes - (passedBytes % disk.fileBytes);
  const bytesPerMs = cost * (logSpeed - Math.max(0, speed)) + compactedSpeed;
  const leftBytes = cost * (roomInLog + freedBytes);
  if (leftBytes <= 0) return { fullInMs: 0, bytesPerMs: Math.max(0, bytesPerMs) };
  return bytesPerMs > 0 ? { fullInMs: leftBytes / bytesPerMs, bytesPerMs } : NEVER;
}

/** The forecast if the whole log may go, so that only compacted topics take room. */
function untilCompacted(course: Course): Forecast {
  return untilFull(course.disk.logEnd, course.logSpeed, course);
}
