/** The S3 server and the brokers of one part of the benchmark. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { BrokerPlace, BrokerProcess } from '../../processes/broker-process.ts';
import { startBroker } from '../../processes/gantry.ts';
import { Wire } from '../../processes/wire.ts';
import type { Seaweed } from '../../s3/seaweed.ts';
import { NO_LOCAL_HISTORY, tierOptions } from '../../s3/tier-options.ts';
import { consumeLoad, type Load, type Shape, sendLoad, type Target } from '../load.ts';
import { NET } from '../sides/system.ts';
import { spreadOf } from '../statistics.ts';

export const MIB = 1024 * 1024;
export const BODY_BYTES = 1024;
/** Of each request through the proxy. */
export const DELAY_MS = 50;
export const NETWORK = `${NET}.58`;
const GET_BROKER_RUNTIME_INFO = 28;
/** A little more than a record has besides its body. */
const RECORD_OVERHEAD_BYTES = 300;
/** More frequent checks of the disk would show in the CPU time. */
const REMOVING = { ...NO_LOCAL_HISTORY, cleanResourceInterval: 1000 };
const POLL_MS = 50;
const WAIT_MS_MAX = 600_000;

type Options = NonNullable<BrokerPlace['options']>;

export interface Rig {
  readonly s3: Seaweed;
  readonly folder: string;
  /** Ends what a part has started. */
  readonly stack: AsyncDisposableStack;
  readonly bytes: number;
  readonly rounds: number;
  readonly seconds: number;
  readonly files: readonly number[];
  /** For all brokers. */
  readonly options: Options;
}

export interface BrokerPlan {
  readonly fileBytes: number;
  /** Of the bucket; absent for a broker without tiered storage. */
  readonly endpoint?: string;
  readonly options?: Options;
}

let brokerCount = 0;

export class Broker implements AsyncDisposable {
  readonly place: BrokerPlace;
  readonly #fileBytes: number;
  #running: BrokerProcess | undefined;

  private constructor(place: BrokerPlace, fileBytes: number) {
    this.place = place;
    this.#fileBytes = fileBytes;
  }

  static async start(rig: Rig, { endpoint, fileBytes, options }: BrokerPlan): Promise<Broker> {
    const number = ++brokerCount;
    const tier = endpoint && { ...REMOVING, ...tierOptions(rig.s3, endpoint) };
    const own = { mappedFileSizeCommitLog: fileBytes, brokerName: `broker-${number}` };
    const place = {
      address: `${NETWORK}.${number}:10911`,
      folder: `${rig.folder}/broker-${number}`,
      options: { flushDiskType: 'ASYNC_FLUSH', ...own, ...tier, ...options, ...rig.options },
    };
    const broker = rig.stack.use(new Broker(place, fileBytes));
    await broker.restart();
    return broker;
  }

  get target(): Target {
    return { address: this.place.address, pid: this.#running?.process.pid ?? 0 };
  }

  async restart(): Promise<void> {
    await this[Symbol.asyncDispose]();
    this.#running = await startBroker(this.place);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running?.[Symbol.asyncDispose]();
  }

  /** Of the log. Without tiered storage nothing waits. */
  async readOffsets(): Promise<{ start: number; end: number; waitingBytes: number }> {
    using wire = await Wire.connect(this.place.address);
    const { body } = await wire.success({ code: GET_BROKER_RUNTIME_INFO });
    const { table } = JSON.parse(body.toString()) as { table: Record<string, string> };
    const read = (key: string) => Number(table[key] ?? 0);
    const [start, end] = [read('commitLogMinOffset'), read('commitLogMaxOffset')];
    return { start, end, waitingBytes: read('tierWaitingBytes') };
  }

  /** Sends until the log has passed `end`. Resolves with the number of messages. */
  async fill(end: number, more: Pick<Shape, 'bodyBytes' | 'topics'> = {}): Promise<number> {
    const recordBytes = (more.bodyBytes ?? BODY_BYTES) + RECORD_OVERHEAD_BYTES;
    for (let count = 0; ;) {
      const leftBytes = end - (await this.readOffsets()).end;
      if (leftBytes < 0) return count;
      const answersMax = Math.ceil((leftBytes + 1) / recordBytes);
      const depth = Math.min(64, Math.ceil(answersMax / 16));
      const shape = { connections: 1, depth, seconds: 3600, warmSeconds: 0, answersMax, ...more };
      count += (await this.send(shape)).accepted;
    }
  }

  send(shape: Shape): Promise<Load> {
    return sendLoad(this.target, shape, this.place.folder);
  }

  /** One consumer for each queue reads from the oldest message on. The load ends when all have caught up. */
  catchUp(shape: Partial<Shape> & Pick<Shape, 'seconds'>): Promise<Load> {
    const all = { connections: 1, depth: 0, warmSeconds: 0, ...shape };
    return consumeLoad(this.target, all, { perQueue: 1, from: 'oldest' }, this.place.folder);
  }

  /** Until all closed files are in the bucket. */
  whenUploaded(): Promise<void> {
    return this.#until('uploaded', ({ waitingBytes }) => waitingBytes < this.#fileBytes);
  }

  /** Until at most so many closed files are on the disk. */
  whenRemoved(keptFiles = 0): Promise<void> {
    const bytesMax = (keptFiles + 1) * this.#fileBytes;
    return this.#until('removed', ({ end, start }) => end - start < bytesMax);
  }

  async #until(what: string, isDone: (log: Awaited<ReturnType<Broker['readOffsets']>>) => boolean) {
    for (const endMs = performance.now() + WAIT_MS_MAX; !isDone(await this.readOffsets());) {
      if (performance.now() > endMs) {
        throw new Error(`The closed files are not ${what}: ${this.#running?.process.tail()}`);
      }
      await sleep(POLL_MS);
    }
  }
}

/** The median and the spread. */
export function describe(values: readonly number[], digits = 0): string {
  const { median = NaN, min = NaN, max = NaN } = spreadOf(values) ?? {};
  return `${median.toFixed(digits)} (${min.toFixed(digits)}–${max.toFixed(digits)})`;
}
