/**
 * The log files that a restore writes. An interrupted restore saves no progress: the next one compares
 * the files with the checksums of the parts. So it may follow a power cut, or choose another backup.
 */
import type { Runtime } from '../../../runtime/mod.ts';
import type { KeyFile } from '../../security/keys/key-file.ts';
import { beginSum, offsetName, type Part, type StoredPart } from './catalog.ts';

export interface LogFolder {
  readonly runtime: Pick<Runtime, 'disk' | 'log'>;
  readonly keys: Pick<KeyFile, 'find'>;
  /** The folder for the files of the log. It must exist. */
  readonly folder: string;
  readonly fileBytes: number;
}

/** The bytes of the part, if the files have exactly these. */
export function findDownloaded(log: LogFolder, part: StoredPart): Buffer | undefined {
  const { fileBytes, folder, keys, runtime } = log;
  const path = `${folder}/${fileNameOf(log, part)}`;
  const position = part.start % fileBytes;
  if (!runtime.disk.exists(path) || position + part.bytes > fileBytes) return undefined;
  const bytes = Buffer.alloc(part.bytes);
  const file = runtime.disk.open(path, 'read');
  try {
    if (file.size() !== fileBytes) return undefined;
    file.read(bytes, position);
  } finally {
    file.close();
  }
  const sum = beginSum(part.previous).update(bytes).digest('hex');
  const named = part.keyId === undefined ? sum : keys.find(part.keyId)?.hide(sum);
  return named === part.sum ? bytes : undefined;
}

/** Removes all from the files but `kept`, which are the first parts of the log. */
export async function keepOnly(log: LogFolder, kept: readonly StoredPart[]): Promise<void> {
  const { fileBytes, folder, runtime } = log;
  const names = new Set(kept.map((part) => fileNameOf(log, part)));
  for (const { name } of runtime.disk.list(folder)) {
    if (!names.has(name)) await runtime.disk.remove(`${folder}/${name}`);
  }
  const last = kept.at(-1);
  if (last === undefined) return;
  runtime.log.info('Resuming the restore', { from: last.end });
  const file = runtime.disk.open(`${folder}/${fileNameOf(log, last)}`, 'existing');
  try {
    file.resize((last.start % fileBytes) + last.bytes);
    file.resize(fileBytes);
  } finally {
    file.close();
  }
}

export function writePart(log: LogFolder, part: Part, bytes: Buffer): void {
  const { fileBytes, folder, runtime } = log;
  if (bytes.length === 0) return;
  const position = part.start % fileBytes;
  if (position === 0) runtime.log.info('Restoring a file of the log', { start: part.start });
  const file = runtime.disk.open(`${folder}/${fileNameOf(log, part)}`, 'create');
  try {
    if (position === 0) file.resize(fileBytes);
    file.write(bytes, position);
  } finally {
    file.close();
  }
}

export function syncFiles({ folder, runtime: { disk } }: LogFolder): void {
  for (const { name } of disk.list(folder)) {
    const file = disk.open(`${folder}/${name}`, 'existing');
    try {
      file.syncNow();
    } finally {
      file.close();
    }
  }
  disk.syncFolder(folder);
}

function fileNameOf({ fileBytes }: LogFolder, { start }: Part): string {
  return offsetName(start - (start % fileBytes));
}
