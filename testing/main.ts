/**
 * The program of a test cluster's two processes. The host has the name server and the proxy. The broker
 * has a process of its own, so that it can be killed.
 *
 * Each process ends when its parent is gone, and then removes the cluster's folder. So nothing stays
 * behind if the test or the host is killed.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BrokerProcess } from './host/broker-process.ts';
import { Line, type ParentCalls, type TestCalls } from './line.ts';

if (process.argv[2] === 'host') runHost();
else runBroker();

function runHost(): void {
  const folder = mkdtempSync(join(tmpdir(), 'gantry-test-'));
  // The broker loads its code while the host loads its own.
  const broker = new BrokerProcess(folder, () => test.call('turn'));
  const host = import('./host/host.ts').then(({ Host }) => new Host(folder, broker));
  const test: Line<TestCalls> = new Line(process, host);
  endWithParent(async () => {
    await broker.close();
    return folder;
  });
}

function runBroker(): void {
  const broker = import('./broker/test-broker.ts').then(({ TestBroker }) => new TestBroker(host));
  const host: Line<ParentCalls> = new Line(process, broker);
  process.once('disconnect', () => void broker.then(({ folder }) => exit(folder)));
}

/** `stop` resolves with the folder, once nobody writes to it. */
function endWithParent(stop: () => Promise<string>): void {
  const end = (): void => void stop().then(exit);
  for (const event of ['disconnect', 'SIGINT', 'SIGTERM', 'SIGHUP']) process.on(event, end);
  process.on('uncaughtException', (error) => {
    console.error(error);
    end();
  });
  if (!process.connected) end();
}

function exit(folder: string | undefined): never {
  if (folder !== undefined) rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  process.exit();
}
