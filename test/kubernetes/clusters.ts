/**
 * Runs before and after the Kubernetes tests: installs what they need, and ends all clusters that
 * are left, including those of a killed run.
 */
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { CLUSTER, run } from './api-server.ts';

const INSTALL = fileURLToPath(new URL('install', import.meta.url));
const PREFIX = 'gantry-tests-';

export async function setup(): Promise<() => Promise<void>> {
  await run(INSTALL, []);
  await endAbandonedClusters();
  const folder = join(tmpdir(), `${PREFIX}${process.pid}`);
  mkdirSync(folder, { recursive: true });
  process.env['GANTRY_K8S_RUN'] = folder;
  return () => takeDown(folder);
}

export async function endAbandonedClusters(): Promise<void> {
  for (const name of readdirSync(tmpdir()).filter((one) => one.startsWith(PREFIX))) {
    const owner = Number(name.slice(PREFIX.length));
    if (!existsSync(`/proc/${owner}`)) await takeDown(join(tmpdir(), name));
  }
}

async function takeDown(folder: string): Promise<void> {
  await run('/usr/bin/env', [`GANTRY_K8S_RUN=${folder}`, CLUSTER, 'down', '--all']);
  rmSync(folder, { recursive: true, force: true });
}
