/**
 * The parsed contents of a file that may change, such as a mounted Secret. The file is read again on
 * use, at most every few seconds. If it has become invalid, the last valid contents are kept.
 */
import { ConfigError } from '../runtime/config/mod.ts';
import {
  DiskError,
  decodeFile,
  isMisread,
  NOT_UTF8,
  type Runtime,
  readBytes,
  SampledWarning,
  typedValueOf,
} from '../runtime/mod.ts';

const RELOAD_MS = 2000;

type Machine = Pick<Runtime, 'clock' | 'disk' | 'log'>;

/** Thrown by a parser. The message says what is wrong, and never quotes a password. */
export class WrongContents extends Error {}

export class WatchedFile<T> {
  readonly #machine: Machine;
  readonly #path: string;
  readonly #parse: (text: string) => T;
  readonly #warning: SampledWarning;
  #bytes: Buffer | undefined;
  #value: T;
  #readMs: number;

  constructor(machine: Machine, path: string, parse: (text: string) => T) {
    this.#machine = machine;
    this.#path = path;
    this.#parse = parse;
    this.#warning = new SampledWarning(machine, 'Keeps the old contents of a file');
    this.#readMs = machine.clock.monotonicMs();
    try {
      this.#value = this.#read();
    } catch (error) {
      throw new ConfigError('dashboard', [{ place: path, message: reasonOf(error) }]);
    }
  }

  get value(): T {
    const nowMs = this.#machine.clock.monotonicMs();
    if (nowMs - this.#readMs < RELOAD_MS) return this.#value;
    this.#readMs = nowMs;
    try {
      this.#value = this.#read();
    } catch (error) {
      this.#warning.raise({ path: this.#path, reason: reasonOf(error) });
    }
    return this.#value;
  }

  #read(): T {
    const { disk } = this.#machine;
    if (!disk.exists(this.#path)) throw new WrongContents('the file does not exist');
    const bytes = readBytes(disk, this.#path);
    if (this.#bytes?.equals(bytes) === true) return this.#value;
    const value = this.#parse(decodeFile(bytes));
    this.#bytes = bytes;
    return value;
  }
}

export function watchSecret(machine: Machine, path: string): WatchedFile<string> {
  return new WatchedFile(machine, path, parseSecret);
}

export function parseSecret(text: string): string {
  if (text.trim() === '') throw new WrongContents('the file is empty');
  if (isMisread(text)) throw new WrongContents(NOT_UTF8);
  return typedValueOf(text);
}

function reasonOf(error: unknown): string {
  if (error instanceof WrongContents || error instanceof DiskError) return error.message;
  throw error;
}
