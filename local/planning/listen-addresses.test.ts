import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { LocalProcess } from '../pods/local-process.ts';
import { findProcess } from '../process-identity.ts';
import { StateFolder } from '../state-folder.ts';
import { requireAddresses } from './listen-addresses.ts';

let root: string;
let folder: StateFolder;
let taken: number;
const server = createServer();

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'gantry-listen-'));
  folder = new StateFolder(root, 'shop');
  folder.make();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  taken = (server.address() as { port: number }).port;
});

afterEach(async () => {
  rmSync(root, { recursive: true });
  await new Promise((resolve) => server.close(resolve));
});

/** A name server on a port that the test occupies. */
function pod(text = '', host = '127.0.0.1'): LocalProcess {
  const probe = { host: '127.0.0.1', port: 0 };
  return {
    pod: 'shop-0',
    role: 'nameserver',
    host,
    port: taken,
    probes: { readiness: probe },
    files: [{ path: 'namesrv.conf', text }],
    hash: text + host,
  } as unknown as LocalProcess;
}

const refusal = (...processes: readonly LocalProcess[]) => requireAddresses(processes, folder);

/** Makes this process play the pod `shop-0`, started as `process`. */
function run(process: LocalProcess): void {
  const own = findProcess(globalThis.process.pid);
  if (own === undefined) throw new Error('Cannot find this process');
  folder.saveRunning({ supervisor: own, pods: { 'shop-0': { ...own, graceMs: 0 } } });
  folder.saveDesired({ cluster: 'shop', networks: {}, nameServers: [], processes: [process] });
}

test('a new pod is refused a port that is taken, and told of a free one', async () => {
  await expect(refusal(pod())).rejects.toThrow(`--nameserver 127.0.0.1:${taken + 1}`);
});

test('a pod that runs may keep its port, whether it changes or not', async () => {
  run(pod());
  await expect(refusal(pod())).resolves.toBeUndefined();
  await expect(refusal(pod('enableTopicList=false'))).resolves.toBeUndefined();
});

test('a pod that runs is refused an address that it could not have', async () => {
  run(pod());
  await expect(refusal(pod('', '192.0.2.1'))).rejects.toThrow('not an address of this machine');
  const exporter = `metricsExporterType=PROM\nmetricsPromExporterPort=${taken}`;
  await expect(refusal(pod(exporter))).rejects.toThrow('change metricsPromExporterHost');
});
