/** What the servers of a test cluster have in common: their address, their log, and their options. */
import { writeSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { inspect } from 'node:util';
import { type Loaded, loadConfig, type Options, type Schema } from '../runtime/config/mod.ts';
import { type Clock, type Facts, type Log, sleep } from '../runtime/mod.ts';
import type { ServerConfig } from './options.ts';
import { refuse } from './settings.ts';

export const LOOPBACK = '127.0.0.1';

const STANDARD_ERROR = 2;
const READY_MS_MAX = 30_000;
const READY_POLL_MS = 2;

/** A test cluster has one broker and no users, and reads the broker's requests without TLS. */
const UNSUPPORTED =
  /^(?:auth\w+Enabled|tokenIssuersPath|useTLS|enableControllerMode|enableDLegerCommitLog)$/;

interface ConfigSources {
  readonly folder: string;
  /** The test may change these. */
  readonly usual?: ServerConfig;
  readonly asked?: ServerConfig;
  /** The cluster does not work with other values. */
  readonly fixed: ServerConfig;
}

/** The environment is left out: its `NAMESRV_ADDR` may name a real cluster. */
export function configOf<T extends Options>(
  schema: Schema<T>,
  { folder, usual, asked = {}, fixed }: ConfigSources,
): Loaded<T> {
  const own = { ...fixed, bindAddress: LOOPBACK };
  const wrong = Object.keys(asked).find((key) => key in own || UNSUPPORTED.test(key));
  if (wrong !== undefined) refuse(`the option ${wrong} of its ${schema.role} cannot be changed`);
  return loadConfig(schema, {
    assignments: Object.entries({ ...usual, ...asked, ...own }).map((pair) => pair.join('=')),
    host: { name: 'test', address: LOOPBACK, homeFolder: folder, environment: {} },
  });
}

/** Writes to standard error. Errors are always written: the test shows them if a server ends. */
export function logOf(role: string, showsAll: boolean, common: Facts = {}): Log {
  const writer = (level: string) => (sentence: string, facts?: Facts) => {
    if (!showsAll && level !== 'ERROR') return;
    const time = new Date().toISOString().slice(11, 23);
    const shown = inspect({ ...common, ...facts }, { breakLength: Infinity, depth: 4 });
    try {
      writeSync(STANDARD_ERROR, `${time} ${role} ${level} ${sentence} ${shown}\n`);
    } catch {
      // The test has ended, or does not read now. The line is dropped.
    }
  };
  return {
    info: writer('INFO'),
    warn: writer('WARN'),
    error: writer('ERROR'),
    with: (facts) => logOf(role, showsAll, { ...common, ...facts }),
  };
}

export async function awaitReady(
  clock: Clock,
  part: string,
  isReady: () => boolean | Promise<boolean>,
): Promise<void> {
  const endMs = clock.monotonicMs() + READY_MS_MAX;
  while (!(await isReady())) {
    if (clock.monotonicMs() > endMs) refuse(`its ${part} is not ready after ${READY_MS_MAX} ms`);
    await sleep(clock, READY_POLL_MS);
  }
}

/** Saves the compiled code for the next cluster, after the current call is answered. */
export function saveCompiledCode(clock: Clock): void {
  clock.after(0, flushCompileCache);
}
