/** The audit log of who did what: changes, refusals, logins and reads of messages. */
import { ReadAudit, type ReadRanges, showRanges } from '../../network/access/mod.ts';
import { ConfigError } from '../../runtime/config/mod.ts';
import { DiskError, type Runtime, SampledWarning, showJson } from '../../runtime/mod.ts';

/** The audit page shows this many records, of which at most half are reads. The log has them all. */
const RECENT_MAX = 1000;
const DETAILS_LENGTH_MAX = 2000;
/** Keeps anonymous requests from filling the disk, or pushing other records off the page. */
const ANONYMOUS_PER_MINUTE_MAX = 30;

/** If a person views the same thing again within this time, it is not recorded again. */
const REPEAT_MS = 60_000;

export interface AuditEvent {
  readonly person: string | null;
  /** The IP address of the browser, or of a proxy that is not in `trustedProxies`. */
  readonly client: string;
  readonly action: string;
  readonly result: 'started' | 'done' | 'failed' | 'stopped' | 'refused';
  /** Never contains a password or a message body. */
  readonly details: Readonly<Record<string, unknown>>;
  /** The messages that the person has read. Many reads in a short time become one record. */
  readonly read?: { readonly topic: string; readonly ranges: ReadRanges };
}

export interface AuditRecord extends Omit<AuditEvent, 'details' | 'read'> {
  readonly timestamp: number;
  /** JSON, truncated if it is long. */
  readonly details: string;
}

export class Audit {
  readonly #runtime: Runtime;
  readonly #path: string;
  readonly #recent = new Set<AuditRecord>();
  readonly #unwritten: SampledWarning;
  readonly #flood: SampledWarning;
  readonly #reads: ReadAudit<string | null>;
  readonly #recentReads = new Set<AuditRecord>();
  #anonymous = { minute: 0, count: 0 };

  /** If `path` is empty, no file is written. Throws a `ConfigError` if the file cannot be written. */
  constructor(runtime: Runtime, path: string) {
    this.#runtime = runtime;
    this.#path = path;
    this.#unwritten = new SampledWarning(runtime, 'Cannot write the audit file');
    this.#flood = new SampledWarning(runtime, 'Too many refusals of strangers to audit them all');
    this.#reads = new ReadAudit(runtime.clock, (person, topics) =>
      this.#writeRead({
        person,
        client: '',
        action: 'more-reads',
        result: 'done',
        details: { topics },
      }),
    );
    runtime.disk.makePrivate?.(path);
    const reason = this.#append('');
    if (reason !== undefined) {
      throw new ConfigError('dashboard', [{ place: path, message: reason }]);
    }
  }

  get recent(): readonly AuditRecord[] {
    return [...this.#recent].toReversed();
  }

  record({ read, ...event }: AuditEvent): void {
    const timestamp = this.#runtime.clock.wallMs();
    if (event.person === null && !this.#countAnonymous(timestamp)) return;
    if (read === undefined) return void this.#write(event);
    const { topic, ranges } = read;
    const offsets = ranges.size === 0 ? undefined : showRanges(ranges);
    const full = { ...event, details: { topic, offsets, ...event.details } };
    if (event.action.startsWith('view-') && this.#isRepeated(full, timestamp)) return;
    if (this.#reads.note(event.person, topic, ranges)) this.#writeRead(full);
  }

  flush(): void {
    this.#reads.flush();
  }

  #writeRead(event: AuditEvent): void {
    const [oldest] = this.#recentReads;
    if (oldest !== undefined && this.#recentReads.size >= RECENT_MAX / 2) this.#drop(oldest);
    this.#recentReads.add(this.#write(event));
  }

  #write(event: AuditEvent): AuditRecord {
    const timestamp = this.#runtime.clock.wallMs();
    this.#runtime.log.info('Audit', { ...event });
    const time = new Date(timestamp).toISOString();
    const reason = this.#append(showJson(`${JSON.stringify({ time, ...event })}\n`));
    if (reason !== undefined) this.#unwritten.raise({ reason });
    const details = showJson(JSON.stringify(event.details)).slice(0, DETAILS_LENGTH_MAX);
    const record = { ...event, timestamp, details };
    const [oldest = record] = this.#recent.add(record);
    if (this.#recent.size > RECENT_MAX) this.#drop(oldest);
    return record;
  }

  #drop(record: AuditRecord): void {
    this.#recent.delete(record);
    this.#recentReads.delete(record);
  }

  /** Whether the same view was recorded recently. A live list repeats its request every second. */
  #isRepeated({ action, client, details, person }: AuditEvent, timestamp: number): boolean {
    const json = showJson(JSON.stringify(details));
    return [...this.#recentReads].some(
      (one) =>
        timestamp - one.timestamp < REPEAT_MS &&
        one.details === json &&
        [one.action, one.client, one.person].join() === [action, client, person].join(),
    );
  }

  #countAnonymous(timestamp: number): boolean {
    const minute = Math.floor(timestamp / 60_000);
    if (minute !== this.#anonymous.minute) this.#anonymous = { minute, count: 0 };
    if (++this.#anonymous.count <= ANONYMOUS_PER_MINUTE_MAX) return true;
    this.#flood.raise({});
    return false;
  }

  /** Opens the file for each line, to allow log rotation. Returns the reason if writing fails. */
  #append(line: string): string | undefined {
    if (this.#path === '') return undefined;
    try {
      const file = this.#runtime.disk.open(this.#path, 'create');
      try {
        file.write(Buffer.from(line), file.size());
      } finally {
        file.close();
      }
      return undefined;
    } catch (error) {
      if (error instanceof DiskError) return error.message;
      throw error;
    }
  }
}
