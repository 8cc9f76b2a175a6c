/** An operator whose packets to played pods can be dropped, while clients and servers notice nothing. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { OperatorProcess } from './operator-process.ts';
import type { World } from './world.ts';

const PRELOADED = fileURLToPath(new URL('drop-writes.ts', import.meta.url));

export interface Dropped {
  /** The addresses of pods that get nothing. */
  readonly hosts?: readonly string[];
  /** The code of a request that no pod gets. */
  readonly request?: number;
}

/** Starts the operator of a world that has none. */
export function startOperatorWithDrops(world: World, options = {}): Promise<OperatorProcess> {
  drop(world, {});
  const env = { GANTRY_DROPPED: fileOf(world), NODE_OPTIONS: `--import=${PRELOADED}` };
  const all = { leaderElection: 'false', ...options };
  return OperatorProcess.start(world.proxy.kubeconfig(), all, env);
}

/** Replaces the rules. `{}` drops nothing. */
export function drop(world: World, dropped: Dropped): void {
  const file = fileOf(world);
  writeFileSync(`${file}.new`, JSON.stringify(dropped));
  renameSync(`${file}.new`, file);
}

function fileOf({ scratch }: World): string {
  return join(scratch.path, 'dropped.json');
}
