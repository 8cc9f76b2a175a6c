/**
 * Reads TLS settings as RocketMQ does: from Java properties, and from a file that a property names. If
 * these settings were ignored, a secured server would start without protection.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  ConfigError,
  readSettingsFile,
  readTolerantly,
  tlsOptions,
} from '../../runtime/config/mod.ts';
import { readBytes } from '../configuration.ts';

const FILE = 'tls.config.file';
const USUAL_FILE = '/etc/rocketmq/tls.properties';
/** An old name of `tls.server.mode`, which RocketMQ's guide still uses. */
const OLD_MODE = 'org.apache.rocketmq.remoting.ssl.mode';
/** For these keys, a Java property overrides the file. For all others the file wins, as in RocketMQ. */
const PROPERTY_WINS: ReadonlySet<string> = new Set(['tls.server.mode', 'tls.enable']);

const KEYS_OF_FILE = {
  role: 'TLS file',
  options: Object.fromEntries(Object.entries(tlsOptions).filter(([key]) => isOfTls(key))),
  elsewhere: { refused: {}, ignored: [FILE] },
  isRoleOfRocketmq: true,
} as const;

export function tlsAssignments(
  role: string,
  properties: ReadonlyMap<string, string>,
  folder: string,
): string[] {
  const all = new Map(properties);
  if (all.get(OLD_MODE) === 'enforcing' && !all.has('tls.server.mode')) {
    all.set('tls.server.mode', 'enforcing');
  }
  const given = new Set(all.keys());
  const name = all.get(FILE) ?? [USUAL_FILE].find(existsSync);
  if (name !== undefined) {
    const text = readBytes(resolve(folder, name));
    const { settings, problems } = readSettingsFile({ name, text }, isOfTls);
    // The role checks the TLS lines itself, so only the other lines are checked here.
    const risks = settings
      .filter(({ key }) => !isOfTls(key))
      .flatMap(({ key, raw, place, mayBeNote }) => {
        const reading = readTolerantly(KEYS_OF_FILE, key, raw, mayBeNote);
        return reading.kind === 'wrong' ? { place, message: reading.message } : [];
      });
    if (problems.length + risks.length > 0) throw new ConfigError(role, [...problems, ...risks]);
    for (const { key, raw } of settings) {
      if (!(PROPERTY_WINS.has(key) && given.has(key))) all.set(key, raw);
    }
  }
  return [...all].flatMap(([key, value]) => (isOfTls(key) ? `${key}=${value}` : []));
}

function isOfTls(key: string): boolean {
  return key.startsWith('tls.') && key !== FILE;
}
