/** The `Runtime` of production, put together from the adapters in this folder. */
import { randomBytes, randomInt } from 'node:crypto';
import { writeSync } from 'node:fs';
import { isatty } from 'node:tty';
import { InternalErrors } from '../containment.ts';
import type { Log } from '../log.ts';
import type { Random } from '../random.ts';
import type { Runtime } from '../runtime.ts';
import { nodeClock } from './clock.ts';
import { compressInPool, decompressInPool } from './compression.ts';
import { nodeDisk } from './disk.ts';
import { jsonLog, LineWriter, TerminalLog } from './log.ts';
import { nodeNetwork } from './network.ts';

const STDOUT = 1;

export interface NodeRuntimeOptions {
  /** The log. The default is standard output, as text on a terminal and as JSON elsewhere. */
  readonly log?: Log | 'json' | 'text';
}

export function nodeRuntime(options: NodeRuntimeOptions = {}): Runtime {
  return nodeRuntimeWith(typeof options.log === 'object' ? options.log : nodeLog(options.log));
}

/** Creates a runtime with `log`. A bundle that uses only this function needs no logging library. */
export function nodeRuntimeWith(log: Log): Runtime {
  return {
    clock: nodeClock(),
    decompress: decompressInPool,
    random: nodeRandom,
    network: nodeNetwork(log),
    disk: nodeDisk,
    compress: compressInPool,
    log,
    internalErrors: new InternalErrors(log),
  };
}

export function nodeLog(form: 'json' | 'text' = isatty(STDOUT) ? 'text' : 'json'): Log {
  const lines = new LineWriter((bytes, from) => writeSync(STDOUT, bytes, from));
  if (form === 'json') return jsonLog(lines);
  return new TerminalLog({ write: (line) => lines.write(line), wallMs: () => Date.now() });
}

/** Randomness from the operating system. */
const nodeRandom: Random = {
  below: (limit) => randomInt(limit),
  bytes: (count) => randomBytes(count),
};
