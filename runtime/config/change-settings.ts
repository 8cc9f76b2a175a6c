/**
 * Changes settings on request while the process runs. Either all changes are made or none. They are
 * first written to the process's settings file, so that a restart does not undo a confirmed change. If
 * that file is read-only, for example because Kubernetes mounts it, the changes apply only until the
 * next restart. So do changes of options that an argument or variable sets. The outcome reports both.
 */
import {
  type Disk,
  DiskError,
  decodeFile,
  findMisreadLine,
  type Log,
  NOT_UTF8,
  readBytes,
  replaceFile,
} from '../mod.ts';
import { opensServerPorts } from './access-options.ts';
import { ConfigError } from './config-error.ts';
import { findUndecoded } from './lost-lines.ts';
import type { ConfigOf, Options } from './options.ts';
import { editProperties, parseProperties } from './properties.ts';
import { isKnown } from './read-setting.ts';
import { logNotes } from './remarks.ts';
import type { Schema } from './schema.ts';
import { type Updated, updateConfig } from './update.ts';

/** The settings file that a change is written to, and the keys that no request may change. */
export interface SettingsPlace {
  readonly disk: Disk;
  readonly log: Log;
  readonly file: string | undefined;
  /** The keys that arguments or variables set. At a restart these override the file. */
  readonly overridden?: ReadonlySet<string> | undefined;
  readonly blackList: Iterable<string>;
  /** Whether the operator or another server asks for the change. */
  readonly isFromServer?: boolean;
}

export type SettingsOutcome =
  /** `unkept` is set if a restart will undo the changes, and gives the reason. */
  | (Updated & { readonly unkept?: string })
  | {
      readonly refused: 'InternalError' | 'NoPermission' | 'InvalidParameter';
      readonly message: string;
    };

/** Throws `DiskError` if the file cannot be replaced; then nothing has changed. */
export function changeSettings<T extends Options>(
  schema: Schema<T>,
  config: ConfigOf<T>,
  text: string,
  place: SettingsPlace,
): SettingsOutcome {
  const { entries, malformed } = parseProperties(text);
  const [problem] = malformed;
  if (problem !== undefined) {
    const message = `string2Properties error: line ${problem.line}: ${problem.message}`;
    return { refused: 'InternalError', message };
  }
  const forbidden = new Set(place.blackList);
  if (entries.some(({ key }) => forbidden.has(key))) {
    return { refused: 'NoPermission', message: 'Can not update config in black list.' };
  }
  const changes = new Map(entries.map(({ key, value }) => [key, value]));
  const next = { ...config };
  let updated: Updated;
  try {
    updated = updateConfig(schema, next, changes);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { refused: 'InvalidParameter', message: error.message };
  }
  if (place.isFromServer !== true && opensServerPorts(config, next)) {
    const message =
      'Cannot turn on accessLogOnly without authentication: change it in the file, and restart';
    return { refused: 'NoPermission', message };
  }
  const { changed, notes } = updated;
  logNotes(place.log, notes);
  if (changed.length === 0) return updated;
  const kept = changed.map((key) => [key, changes.get(key) ?? ''] as const);
  const unkept =
    saveToFile(place, new Map(kept), (key) => isKnown(schema, key)) ?? findOverride(place, changed);
  Object.assign(config, next);
  place.log.info('Settings changed', { changed });
  if (unkept !== undefined) {
    place.log.warn('Changed settings are lost at the next restart', { changed, unkept });
  }
  return unkept === undefined ? updated : { ...updated, unkept };
}

/** Saves the changes if there is a file. If writing is not permitted, returns the error's message. */
function saveToFile(
  { disk, file }: SettingsPlace,
  changes: ReadonlyMap<string, string>,
  isKey: (name: string) => boolean,
) {
  if (file === undefined) return undefined;
  try {
    const bytes = readBytes(disk, file);
    const before = decodeFile(bytes);
    const line = findMisreadLine(before) ?? findUndecoded(bytes, isKey)?.line;
    // The edit would destroy that line.
    if (line !== undefined) {
      throw new DiskError('Other', `Cannot edit ${file}:${line}: ${NOT_UTF8}`);
    }
    const target = disk.exists(file) ? disk.followLinks?.(file) : undefined;
    replaceFile(disk, target ?? file, editProperties(before, changes));
    return undefined;
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'NotPermitted') throw error;
    return error.message;
  }
}

function findOverride({ overridden }: SettingsPlace, changed: readonly string[]) {
  const keys = changed.filter((key) => overridden?.has(key));
  if (keys.length === 0) return undefined;
  return `An argument or variable sets ${keys.join(', ')}, and overrides the file: change it there too`;
}
