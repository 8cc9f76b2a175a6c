/** Collects the Java properties (`-Dname=value`) that RocketMQ's server would get. */

import { existsSync } from 'node:fs';
import { CommandError } from '../../runtime/command/mod.ts';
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
