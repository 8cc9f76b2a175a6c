/** The Java properties that RocketMQ's server would get, and the TLS settings among them. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { CommandError } from '../../runtime/command/mod.ts';
import {
  ConfigError,
  readSettingsFile,
  readTolerantly,
  tlsOptions,
} from '../../runtime/config/mod.ts';
import { decodeFile } from '../../runtime/mod.ts';
import { readBytes } from '../configuration.ts';

export const PROXY_FILE = 'com.rocketmq.proxy.configPath';

/** Later variables win. RocketMQ's scripts read two of them, and Java reads the rest. */
const VARIABLES = [
  'JAVA_TOOL_OPTIONS',
  'JDK_JAVA_OPTIONS',
  'JAVA_OPT',
  'JAVA_OPT_EXT',
  '_JAVA_OPTIONS',
];

/** These properties secure a server, or say where its data is. */
const GUARDED = /^tls\.|\.remoting\.ssl\.mode$|^user\.home$/;

export function javaProperties(
  environment: Readonly<Record<string, string | undefined>>,
): Map<string, string> {
  const flags = VARIABLES.map((name) => environment[name] ?? '').join(' ');
  const matches = flags.matchAll(/(?<!\S)-D([\w.]+)=(\S+)/g);
  return new Map(Array.from(matches, ([, name = '', value = '']) => [name, value]));
}

/**
 * Throws if `runbroker.sh` or `runserver.sh` sets important properties that are not in `properties`.
 * RocketMQ's guide turns on TLS by editing these scripts, and only a shell could work out the values.
 */
export function requirePropertiesOfScript(
  role: string,
  release: string | undefined,
  properties: ReadonlyMap<string, string>,
): void {
  const isBroker = role === 'broker' || role === 'container';
  const script = `${release}/bin/${isBroker ? 'runbroker' : 'runserver'}.sh`;
  if (release === undefined || !existsSync(script)) return;
  const text = decodeFile(readBytes(script)).replace(/(?<!\S)#.*/g, '');
  const missing = Array.from(text.matchAll(/-D([\w.]+)=/g), ([, name = '']) => name).filter(
    (name) => (GUARDED.test(name) || name === PROXY_FILE) && !properties.has(name),
  );
  if (missing.length === 0) return;
  const flags = missing.map((name) => `-D${name}=…`).join(' ');
  throw new CommandError(
    'Usage',
    `Cannot start the ${role}: ${script} is not run, and without its properties the server could be open or miss its data; expected ${flags} in the variable JAVA_OPT_EXT`,
  );
}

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

/**
 * Reads TLS settings as RocketMQ does: from Java properties, and from a file that a property names. If
 * these settings were ignored, a secured server would start without protection.
 */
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
