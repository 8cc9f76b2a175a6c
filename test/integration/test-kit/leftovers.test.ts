/** However its owner ends, a test cluster leaves no process and no file. */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import { BUILT_KIT } from './built-kit.ts';

const GANTRY = fileURLToPath(new URL('../../../dist/main.js', import.meta.url));

function childrenOf(pid: number): number[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  return children.map(Number).flatMap((child) => [child, ...childrenOf(child)]);
}

function isRunning(pid: number): boolean {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}

/** Call it while the cluster runs. The result waits until nothing is left. */
function watch(owner: Running, folder: string, processes: number) {
  const pids = childrenOf(owner.pid);
  expect([pids.length, readdirSync(folder).length]).toEqual([processes, 1]);
  const gone = () =>
    expect.poll(() => [pids.filter(isRunning), readdirSync(folder)]).toEqual([[], []]);
  return { pids, gone };
}

/** `last` runs at SIGUSR2. */
function runTest(folder: string, last: string, env = {}): Running {
  const program = `
    const { startTestCluster } = await import('${BUILT_KIT}');
    const cluster = await startTestCluster();
    const alive = setInterval(() => {}, 1000);
    process.on('SIGUSR2', async () => { clearInterval(alive); ${last} });
    console.log('ready');`;
  // With `setsid`, it leads a process group of its own.
  const command = ['setsid', process.execPath, '--input-type=module', '--eval', program];
  return new Running(command, { env: { TMPDIR: folder, ...env } });
}

test.each([
  ['closes it', 'await cluster.close()', 0],
  ['forgets it', '', 0],
  ['fails', 'process.exit(1)', 1],
  ['is killed with its process group', "process.kill(-process.pid, 'SIGKILL')", null],
])('a test that %s leaves nothing, and shows no log', async (_, last, code) => {
  using scratch = new Scratch();
  await using owner = runTest(scratch.path, last);
  await owner.seen(/ready/);
  const { gone } = watch(owner, scratch.path, 2);
  process.kill(owner.pid, 'SIGUSR2');
  expect(await owner.exited).toMatchObject({ code });
  await gone();
  expect(owner.output).toBe('ready\n');
});

test('if the host is killed, the broker cleans up, and the next call fails', async () => {
  using scratch = new Scratch();
  const last = 'await cluster.advance(1).catch(({ message }) => console.log(message))';
  await using owner = runTest(scratch.path, last, { GANTRY_TEST_LOGS: '1' });
  await owner.seen(/ready/);
  const { gone, pids } = watch(owner, scratch.path, 2);
  process.kill(pids[0] as number, 'SIGKILL');
  await gone();
  process.kill(owner.pid, 'SIGUSR2');
  const output = await owner.done();
  expect(output).toContain('Cannot call advance: its servers have ended');
  expect(output).toMatch(/broker INFO Broker started/);
});

test('gantry up --test prints its addresses, is controlled by HTTP, and leaves nothing', async () => {
  using scratch = new Scratch();
  const command = [process.execPath, GANTRY, 'up', '--test', '--topic', 'later:Delay', 'jobs'];
  await using up = new Running(command, { env: { TMPDIR: scratch.path } });
  const [line] = await up.seen(/^.*\n/);
  const { controlUrl, httpUrl } = JSON.parse(line) as Record<'controlUrl' | 'httpUrl', string>;
  const { gone } = watch(up, scratch.path, 2);
  const post = async (url: string) => (await fetch(url, { method: 'POST', body: 'hi' })).status;
  const read = async (topic: string) =>
    (await fetch(`${controlUrl}/messages?topic=${topic}`)).json();

  expect(await post(`${httpUrl}/v1/topics/later/messages?delayMs=1800000`)).toBe(200);
  expect(await read('later')).toEqual({ messages: [] });
  for (const control of ['kill-broker', 'start-broker', 'advance?by=30m', 'lose-answer']) {
    expect(await post(`${controlUrl}/${control}`)).toBe(200);
  }
  expect(await read('later')).toMatchObject({ messages: [{ body: 'hi' }] });
  expect(await post(`${controlUrl}/advance?ms=5`)).toBe(400);
  expect(await post(`${controlUrl}/start-broker`)).toBe(409);
  expect(await post(`${new URL(controlUrl).origin}/stop`)).toBe(404);

  expect(await post(`${controlUrl}/stop`)).toBe(200);
  expect(readdirSync(scratch.path)).toEqual([]);
  expect(await up.done()).toBe(line);
  await gone();
});

test('gantry up --test ends when the process that has started it is killed', async () => {
  using scratch = new Scratch();
  const command = ['sh', '-c', '"$0" "$1" up --test; true', process.execPath, GANTRY];
  await using owner = new Running(command, { env: { TMPDIR: scratch.path } });
  await owner.seen(/controlUrl/);
  const { gone } = watch(owner, scratch.path, 3);
  expect(await owner.stop('SIGKILL')).toMatchObject({ signal: 'SIGKILL' });
  await gone();
});

test.each([
  [['--topic', 'jobs'], "option '--topic' needs --test"],
  [['--test', '--name', 'mine'], "'--test' cannot be used with option '--name"],
])('gantry up %j is refused', async (words, message) => {
  await using up = new Running([process.execPath, GANTRY, 'up', ...words]);
  expect(await up.done(2)).toContain(message);
});
