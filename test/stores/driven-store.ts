/**
 * A store on a simulated machine that a test controls: it opens, fills, kills and reopens the
 * store. The contents are shown as text, so that tests compare lines.
 */
import {
  type DecodedRecord,
  decodeRecord,
  decodeRecords,
  WHOLE_BATCH,
} from '../../protocol/mod.ts';
import { assert, type Runtime } from '../../runtime/mod.ts';
import {
  Append,
  Appended,
  defaultStoreOptions,
  MessageStore,
  QueueQuery,
  QueueRead,
  type StoreOptions,
} from '../../store/mod.ts';
import { type DiskFaults, type Host, Simulation } from '../simulation/mod.ts';

export const FOLDER = '/data/store';

export interface Message {
  readonly topic?: string;
  readonly queueId?: number;
  readonly body?: string;
  readonly properties?: Readonly<Record<string, string>>;
  readonly sysFlag?: number;
  /** The body stands for a batch of so many messages. */
  readonly messages?: number;
}

export class DrivenStore {
  readonly simulation: Simulation;
  readonly host: Host;
  readonly options: StoreOptions;
  readonly input: Append = new Append();
  readonly output: Appended = new Appended();
  #runtime: Runtime | undefined;
  #store: MessageStore | undefined;

  /**
   * Uses small files, so that there are several. `mounts`: disk sizes in bytes, by folder of the
   * store.
   */
  constructor(
    options: Partial<StoreOptions> = {},
    disk: Partial<DiskFaults> = {},
    seed = 1,
    mounts: Readonly<Record<string, number>> = {},
  ) {
    this.simulation = new Simulation(seed, { eventsATurn: 64 });
    const disks = Object.entries(mounts).map(([name, bytes]) => [`${FOLDER}/${name}`, bytes]);
    this.host = this.simulation.host('store', { disk, mounts: Object.fromEntries(disks) });
    this.options = {
      ...defaultStoreOptions,
      folder: FOLDER,
      storeHost: { address: Buffer.from([10, 0, 0, 5]), port: 10_911 },
      commitLogFileBytes: 8192,
      consumeQueueFileBytes: 200,
      indexSlots: 10,
      indexEntries: 40,
      ...options,
    };
  }

  get store(): MessageStore {
    if (this.#store === undefined) throw new Error('Open the store first');
    return this.#store;
  }

  /** The runtime of the process in which the store runs, or would run. */
  get runtime(): Runtime {
    this.#runtime ??= this.host.boot();
    return this.#runtime;
  }

  async open(options: Partial<StoreOptions> = {}): Promise<MessageStore> {
    const opening = MessageStore.open(this.runtime, { ...this.options, ...options });
    this.#store = await this.simulation.settle(opening);
    return this.#store;
  }

  /** Stops the store as a process should, and opens it again. */
  async reopen(): Promise<MessageStore> {
    await this.close();
    return this.open();
  }

  async close(): Promise<void> {
    await this.simulation.settle(this.store.close());
    this.#forget();
  }

  /** Like kill -9. */
  kill(): void {
    this.host.kill();
    this.#forget();
  }

  /** Like a power failure. */
  crash(): void {
    this.host.crash();
    this.#forget();
  }

  /** Lets time pass. */
  async pass(durationMs: number): Promise<void> {
    await this.simulation.run(durationMs);
  }

  append(message: Message = {}): Appended {
    const { input, output, store } = this;
    const { body = 'body', messages = 0, properties = {}, queueId = 0, topic = 'orders' } = message;
    input.topic = store.topic(topic);
    input.queueId = queueId;
    input.messages = messages;
    input.sysFlag = message.sysFlag ?? (messages > 0 ? WHOLE_BATCH : 0);
    input.bornTimestamp = this.runtime.clock.wallMs();
    input.body = Buffer.from(body);
    input.bodyEnd = input.body.length;
    const pairs = Object.entries(properties).map(([name, value]) => `${name}\u0001${value}\u0002`);
    input.properties = Buffer.from(pairs.join(''));
    input.propertiesEnd = input.properties.length;
    store.append(input, output);
    return output;
  }

  /** Appends and commits messages; without arguments, one message. */
  put(...messages: Message[]): void {
    for (const message of messages.length === 0 ? [{}] : messages) this.append(message);
    this.store.commit();
  }

  /** One turn: appends `messages`, possibly none, and commits at the end. */
  turn(messages: readonly Message[]): void {
    for (const message of messages) this.append(message);
    this.store.commit();
  }

  /** All messages that consumers can see, one per line, queue by queue. */
  served(): string[] {
    const lines: string[] = [];
    for (const topic of [...this.store.topicNames].sort()) {
      for (const { queueId } of this.store.queuesOf(topic)) {
        lines.push(...this.servedOf(topic, queueId).map(lineOf));
      }
    }
    return lines;
  }

  servedOf(topic: string, queueId: number): DecodedRecord[] {
    const [query, read] = [new QueueQuery(), new QueueRead()];
    query.queue = this.store.topic(topic).queue(queueId);
    query.offset = query.queue.minOffset;
    const records: DecodedRecord[] = [];
    for (;;) {
      this.store.read(query, read);
      if (read.status !== 'FOUND') return records;
      const lent = this.store.lend(read);
      assert(lent !== undefined, 'what the queue says to be in the log');
      records.push(...decodeRecords(Buffer.concat(lent.buffers)));
      lent.giveBack();
      query.offset = read.nextOffset;
    }
  }

  /** Log offsets of all messages with a key. */
  byKey(topic: string, key: string): number[] {
    return this.store.keys.find({
      topic,
      key,
      hitsMax: 64,
      beginMs: 0,
      endMs: Number.MAX_SAFE_INTEGER,
    });
  }

  bodyAt(logOffset: number): string | undefined {
    const record = this.store.findRecord(logOffset);
    return record && decodeRecord(record).body.toString();
  }

  /** Contents of the files below a folder of the store, by path. */
  files(folder: string): Map<string, Buffer> {
    const { disk } = this.runtime;
    const found = new Map<string, Buffer>();
    for (const { name, kind } of disk.list(`${FOLDER}/${folder}`)) {
      const path = `${folder}/${name}`;
      if (kind === 'folder') for (const [below, bytes] of this.files(path)) found.set(below, bytes);
      else found.set(path, this.#read(path));
    }
    return found;
  }

  /** Changes bytes of a file, or creates it. */
  write(path: string, bytes: Buffer, position = 0): void {
    const file = this.runtime.disk.open(`${FOLDER}/${path}`, 'create');
    file.write(bytes, position);
    file.close();
  }

  async remove(path: string): Promise<void> {
    await this.simulation.settle(this.runtime.disk.remove(`${FOLDER}/${path}`));
  }

  #read(path: string): Buffer {
    const file = this.runtime.disk.open(`${FOLDER}/${path}`, 'existing');
    const bytes = Buffer.alloc(file.size());
    file.read(bytes, 0);
    file.close();
    return bytes;
  }

  #forget(): void {
    this.#store = undefined;
    this.#runtime = undefined;
  }
}

function lineOf({ topic, queueId, queueOffset, body, properties }: DecodedRecord): string {
  const shown = properties.toString().replaceAll('\u0001', '=').replaceAll('\u0002', ' ');
  return `${topic}/${queueId}/${queueOffset} ${body.toString()} ${shown}`.trimEnd();
}
