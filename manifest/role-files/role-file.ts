/** The file of a role: properties, as in `broker.conf`, or JSON if its name ends with `.json`. */
import { createHash } from 'node:crypto';
import { formatProperties, parseProperties } from '../../runtime/config/mod.ts';
import type { KeyTable, Properties } from './key-table.ts';

/** Folders in a container. */
export const CONFIG_FOLDER = '/etc/gantry';
export const DATA_FOLDER = '/var/lib/gantry';
export const BROKER_STORE = `${DATA_FOLDER}/store`;

/** Sorted by key, so that equal properties give equal text. */
export function formatRoleFile(properties: Properties, name = ''): string {
  const entries = Object.entries(properties).sort(([left], [right]) => (left < right ? -1 : 1));
  if (name.endsWith('.json')) {
    return `${JSON.stringify(Object.fromEntries(entries), undefined, 2)}\n`;
  }
  return formatProperties(entries);
}

/** Parses the output of `formatRoleFile`. Lines without a property are ignored. */
export function parseRoleFile(text: string, name = ''): Properties {
  if (name.endsWith('.json')) return parseJsonFile(text);
  return Object.fromEntries(parseProperties(text).entries.map(({ key, value }) => [key, value]));
}

/** Tolerates any text, because a person may have edited the ConfigMap. */
function parseJsonFile(text: string): Properties {
  try {
    const entries = Object.entries<unknown>({ ...(JSON.parse(text) as object) });
    return Object.fromEntries(
      entries.filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
    );
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}

export function restartHash(properties: Properties, keys: Pick<KeyTable, 'isLive'>): string {
  const atStart = Object.entries(properties).filter(([key]) => !keys.isLive(key));
  return hashText(formatRoleFile(Object.fromEntries(atStart)));
}

export function hashText(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}
