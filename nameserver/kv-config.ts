/**
 * Values that operators store by namespace and key. The file has RocketMQ's format,
 * `{"configTable":{"ORDER_TOPIC_CONFIG":{"T":"broker-a:8"}}}`, and is rewritten at every change.
 *
 * Invariant: a change is durable before it takes effect.
 */

import { Failure, type Json, parseLenient, printJson } from '../protocol/mod.ts';
import { ConfigError } from '../runtime/config/mod.ts';
import { type Disk, readText, replaceFile } from '../runtime/mod.ts';

/** Key: an ordered topic; value: its brokers and their numbers of queues. */
export const ORDER_TOPIC_CONFIG = 'ORDER_TOPIC_CONFIG';
/** Maximum number of keys. It is limited because every change writes the whole table. */
const ENTRIES_MAX = 100_000;
/** Maximum size of the file. A larger file is read, but no change may make it grow. */
const FILE_BYTES_MAX = 4 * 1024 * 1024;

export class KvConfig {
  readonly #disk: Disk;
  readonly #path: string;
  #table: Map<string, Map<string, string>>;
  /** The size of the file as it was last written; 0 before that. */
  #bytes = 0;

  private constructor(disk: Disk, path: string, table: Map<string, Map<string, string>>) {
    this.#disk = disk;
    this.#path = path;
    this.#table = table;
  }

  /** Throws if the file exists but is not a valid table: ignoring it would lose settings. */
  static open(disk: Disk, path: string): KvConfig {
    const text = readText(disk, path);
    if (text.trim() === '') return new KvConfig(disk, path, new Map());
    try {
      return new KvConfig(disk, path, tableOf(parseLenient(text)));
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      const message = `Cannot read ${path} (kvConfigPath): ${reason}. Correct or remove the file`;
      throw new ConfigError('name server', [{ place: 'configuration', message }]);
    }
  }

  find(namespace: string, key: string): string | undefined {
    return this.#table.get(namespace)?.get(key);
  }

  findNamespace(namespace: string): ReadonlyMap<string, string> | undefined {
    const entries = this.#table.get(namespace);
    return entries === undefined || entries.size === 0 ? undefined : entries;
  }

  get size(): number {
    return [...this.#table.values()].reduce((sum, entries) => sum + entries.size, 0);
  }

  /** If this throws a `DiskError`, nothing has changed. */
  put(namespace: string, key: string, value: string): void {
    if (this.size >= ENTRIES_MAX && this.find(namespace, key) === undefined) {
      throw new Failure('InvalidParameter', `Cannot keep more than ${ENTRIES_MAX} keys`);
    }
    const before = this.find(namespace, key);
    const growth = printedBytes(value) - (before === undefined ? 0 : printedBytes(before));
    const bytesMax = growth > 0 ? FILE_BYTES_MAX : Number.POSITIVE_INFINITY;
    // A refusal must not cost as much as printing the whole table.
    requireRoom(this.#bytes + growth, bytesMax);
    this.#replace(namespace, new Map(this.#table.get(namespace)).set(key, value), bytesMax);
  }

  delete(namespace: string, key: string): void {
    if (this.find(namespace, key) === undefined) return;
    const entries = new Map(this.#table.get(namespace));
    entries.delete(key);
    this.#replace(namespace, entries, Number.POSITIVE_INFINITY);
  }

  #replace(namespace: string, entries: Map<string, string>, bytesMax: number): void {
    const configTable = new Map(this.#table).set(namespace, entries);
    if (entries.size === 0) configTable.delete(namespace);
    const text = printJson({ configTable });
    const bytes = Buffer.byteLength(text);
    requireRoom(bytes, bytesMax);
    replaceFile(this.#disk, this.#path, text);
    this.#table = configTable;
    this.#bytes = bytes;
  }
}

function requireRoom(bytes: number, bytesMax: number): void {
  if (bytes <= bytesMax) return;
  throw new Failure(
    'InvalidParameter',
    `Cannot keep the value: all keys and values would have ${bytes} bytes or more, the limit is ${bytesMax}`,
  );
}

function printedBytes(value: string): number {
  return Buffer.byteLength(printJson(value));
}

function tableOf(content: Json): Map<string, Map<string, string>> {
  const table = membersOf(membersOf(content, 'the file')['configTable'] ?? {}, 'configTable');
  const namespaces = Object.entries(table).map(([namespace, entries]) => {
    const pairs = Object.entries(membersOf(entries, namespace));
    return [namespace, new Map(pairs.map(([key, value]) => [key, textOf(value, key)]))] as const;
  });
  return new Map(namespaces);
}

function membersOf(value: Json | undefined, name: string): Readonly<Record<string, Json>> {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value;
  throw new TypeError(`"${name}" must be an object, is ${JSON.stringify(value)}`);
}

function textOf(value: Json, key: string): string {
  if (typeof value === 'string') return value;
  throw new TypeError(`"${key}" must be text, is ${JSON.stringify(value)}`);
}
