/**
 * The objects that the operator manages, read from a file that the operator writes. The operator would
 * undo changes to these objects. The file contains JSON or, for a long list, gzipped JSON in base64.
 */
import { gunzipSync } from 'node:zlib';
import { dictionary, findMismatch, object, type Shape, text } from '../../admin/shapes/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { WatchedFile, WrongContents } from '../watched-file.ts';

/** Maps the name that clients use to the `namespace/name` of the Kubernetes object. */
const objects = dictionary(text);
const managedFile = object({
  /** `namespace/name` of the RocketMQCluster. */
  cluster: text,
  topics: objects,
  groups: objects,
  users: objects,
});

/** The first three bytes of every gzip file, in base64. */
const GZIP_START = 'H4sI';
const JSON_BYTES_MAX = 64 * 1024 * 1024;

const KINDS = { topics: 'topic', groups: 'consumergroup', users: 'user' } as const;

export interface ManagedObject {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

export class Managed {
  readonly #file: WatchedFile<Shape<typeof managedFile>> | undefined;

  constructor(runtime: Runtime, path: string) {
    this.#file = path === '' ? undefined : new WatchedFile(runtime, path, parse);
  }

  /** The Kubernetes object that defines the settings of all servers. */
  get cluster(): ManagedObject | undefined {
    return objectOf('rocketmqcluster', this.#file?.value.cluster);
  }

  find(table: keyof typeof KINDS, name: string): ManagedObject | undefined {
    const all = this.#file?.value[table] ?? {};
    return objectOf(KINDS[table], Object.hasOwn(all, name) ? all[name] : undefined);
  }
}

export function nameOfObject(found: ManagedObject | undefined): string | null {
  return found === undefined ? null : `${found.kind}/${found.name}`;
}

function objectOf(kind: string, path: string | undefined): ManagedObject | undefined {
  const [namespace = '', name] = path?.split('/') ?? [];
  return name === undefined ? undefined : { kind, namespace, name };
}

function parse(contents: string): Shape<typeof managedFile> {
  let value: unknown;
  try {
    value = JSON.parse(contents.startsWith(GZIP_START) ? unpack(contents) : contents);
  } catch {
    throw new WrongContents('it is not JSON');
  }
  const mismatch = findMismatch(managedFile, value);
  if (mismatch !== undefined) throw new WrongContents(mismatch);
  return value as Shape<typeof managedFile>;
}

function unpack(base64: string): string {
  return gunzipSync(Buffer.from(base64, 'base64'), { maxOutputLength: JSON_BYTES_MAX }).toString();
}
