/**
 * A thread that writes and loads files with blocking calls, one job after another. It needs about
 * 10 MiB, so it runs only while there are large jobs. If it fails, it is not started again.
 */
import type { MessagePort, Worker } from 'node:worker_threads';
import type { FileRange, FileWrite, RunningWrites } from '../disk.ts';
import { startThread } from './threads.ts';

/** The thread ends if no job with at least `BUSY_FILES` files has come for this long. */
const IDLE_MS = 30_000;
const BUSY_FILES = 32;
/** Indexes into `Job.progress`. `serveJobs` repeats these numbers. */
const IS_STOPPED = 0;
const IS_RUNNING = 1;
const COUNT = 2;

interface Job {
  readonly paths: readonly string[];
  /** Three numbers for each path: the position, the number of bytes, and the file size. */
  readonly numbers: Float64Array;
  /** The bytes of all writes; undefined for loads. */
  readonly data: Uint8Array | undefined;
  readonly progress: Int32Array;
}

export class DiskThread {
  #worker: Worker | undefined;
  /** The callbacks of the jobs that the worker has, oldest first. */
  #waiting: (() => void)[] = [];
  #idle: NodeJS.Timeout | undefined;
  #hasFailed = false;

  get isRunning(): boolean {
    return this.#worker !== undefined;
  }

  start(): void {
    if (this.isRunning || this.#hasFailed) return;
    const waiting: (() => void)[] = [];
    const worker = startThread(serveJobs, undefined);
    this.#hasFailed = worker === undefined;
    if (worker === undefined) return;
    worker.on('message', () => {
      if (waiting.length === 1 && worker === this.#worker) worker.unref();
      waiting.shift()?.();
    });
    worker.on('error', () => {
      this.#hasFailed = true;
      this.end();
    });
    worker.on('exit', () => {
      for (const done of waiting.splice(0)) done();
    });
    this.#worker = worker;
    this.#waiting = waiting;
    this.#idle = setTimeout(() => this.end(), IDLE_MS).unref();
  }

  /** Ends the thread after it has finished its current jobs. */
  end(): void {
    clearTimeout(this.#idle);
    this.#worker?.postMessage(undefined, []);
    this.#worker = this.#idle = undefined;
  }

  write(writes: readonly FileWrite[], done: (count: number) => void): RunningWrites {
    const numbers = new Float64Array(3 * writes.length);
    const data = new Uint8Array(writes.reduce((sum, { bytes }) => sum + bytes.length, 0));
    let at = 0;
    for (const [index, { bytes, fileBytes, position }] of writes.entries()) {
      numbers[3 * index] = position;
      numbers[3 * index + 1] = bytes.length;
      numbers[3 * index + 2] = fileBytes;
      data.set(bytes, at);
      at += bytes.length;
    }
    const progress = newProgress();
    const job = { paths: writes.map(({ path }) => path), numbers, data, progress };
    this.#post(job, [numbers.buffer, data.buffer], () => done(Atomics.load(progress, COUNT)));
    return {
      stop() {
        Atomics.store(progress, IS_STOPPED, 1);
        Atomics.wait(progress, IS_RUNNING, 1);
        return Atomics.load(progress, COUNT);
      },
    };
  }

  load(ranges: readonly FileRange[], done: () => void): void {
    const numbers = new Float64Array(ranges.flatMap(({ position, bytes }) => [position, bytes, 0]));
    const paths = ranges.map(({ path }) => path);
    this.#post(
      { paths, numbers, data: undefined, progress: newProgress() },
      [numbers.buffer],
      done,
    );
  }

  #post(job: Job, moved: ArrayBuffer[], done: () => void): void {
    if (job.paths.length >= BUSY_FILES) this.#idle?.refresh();
    this.#waiting.push(done);
    this.#worker?.ref();
    this.#worker?.postMessage(job, moved);
  }
}

function newProgress(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT));
}

function serveJobs(port: MessagePort): void {
  const fs = process.getBuiltinModule('node:fs');
  const isStopped = 0;
  const isRunning = 1;
  const count = 2;
  const scratch = Buffer.allocUnsafeSlow(256 * 1024);

  function write(path: string, bytes: Uint8Array, position: number, fileBytes: number): void {
    const flags = fs.constants.O_RDWR | fs.constants.O_CREAT;
    let file: number;
    try {
      file = fs.openSync(path, flags, 0o640);
    } catch {
      fs.mkdirSync(path.slice(0, path.lastIndexOf('/')), { recursive: true });
      file = fs.openSync(path, flags, 0o640);
    }
    try {
      if (fs.fstatSync(file).size < fileBytes) fs.ftruncateSync(file, fileBytes);
      for (let at = 0; at < bytes.length;) {
        at += fs.writeSync(file, bytes, at, bytes.length - at, position + at);
      }
    } finally {
      fs.closeSync(file);
    }
  }

  function load(path: string, position: number, bytes: number): void {
    const file = fs.openSync(path, 'r');
    try {
      if (bytes === 0) fs.readdirSync(path);
      for (let at = 0; at < bytes; at += scratch.length) {
        fs.readSync(file, scratch, 0, Math.min(scratch.length, bytes - at), position + at);
      }
    } finally {
      fs.closeSync(file);
    }
  }

  function run({ data, numbers, paths, progress }: Job): void {
    let at = 0;
    for (let index = 0; index < paths.length && Atomics.load(progress, isStopped) === 0; index++) {
      const path = paths[index] as string;
      const position = numbers[3 * index] as number;
      const bytes = numbers[3 * index + 1] as number;
      try {
        if (data === undefined) load(path, position, bytes);
        else write(path, data.subarray(at, at + bytes), position, numbers[3 * index + 2] as number);
      } catch {
        if (data !== undefined) return;
      }
      at += bytes;
      Atomics.add(progress, count, 1);
    }
  }

  port.on('message', (job: Job | undefined) => {
    if (job === undefined) {
      port.close();
      return;
    }
    // Set `isRunning` before reading `isStopped`. Then either `stop` waits, or the job sees the stop.
    Atomics.store(job.progress, isRunning, 1);
    run(job);
    Atomics.store(job.progress, isRunning, 0);
    Atomics.notify(job.progress, isRunning);
    port.postMessage(undefined, []);
  });
}
