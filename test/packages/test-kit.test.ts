/** The test kit from the installed package, under both test runners. `test/bench/test-kit.ts` has its times. */
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { ownPath, run } from './clone.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const FILES = 8;

const scratch = new Scratch();
const project = join(scratch.path, 'project');
const temporary = join(scratch.path, 'tmp');
const env = { PATH: `${dirname(process.execPath)}:${ownPath}`, TMPDIR: temporary };

/** The arguments of Node, for a folder with test files. */
const runners = {
  'node:test': (folder: string) =>
    `--test --test-reporter=tap --test-concurrency=${FILES} ${folder}/*.test.mjs`,
  vitest: (folder: string) =>
    `node_modules/vitest/vitest.mjs run --reporter=tap-flat --maxWorkers=${FILES} --testTimeout=100000 ${folder}/`,
};

beforeAll(async () => {
  for (const folder of [project, temporary]) mkdirSync(folder);
  const pack = ['npm', 'pack', '--silent', '--ignore-scripts', '--pack-destination', scratch.path];
  const file = (await run(pack, { cwd: ROOT, env })).trim().split('\n').at(-1) ?? '';
  writeFileSync(join(project, 'package.json'), '{}');
  // Without the optional native libraries: the kit must need nothing else.
  await run(['npm', 'install', '--omit=optional', join(scratch.path, file)], { cwd: project, env });
  symlinkSync(join(ROOT, 'node_modules/vitest'), join(project, 'node_modules/vitest'));
});

const listLeftovers = () => readdirSync(temporary).filter((name) => name.startsWith('gantry'));

afterAll(() => scratch[Symbol.dispose]());

const readInstalled = (path: string) =>
  readFileSync(join(project, 'node_modules/gantry', path), 'utf8');
const readGuide = () => /```js\n(.*?)```/s.exec(readInstalled('docs/guides/testing.md'))?.[1] ?? '';

/** Each file goes on only when all clusters run. It must then see only its own message. */
const parallelFile = (index: number) => `
  import assert from 'node:assert/strict';
  import { readdirSync, writeFileSync } from 'node:fs';
  import { test } from 'node:test';
  import { setTimeout } from 'node:timers/promises';
  import { Producer } from 'gantry';
  import { startTestCluster } from 'gantry/testing';

  test('file ${index}', async () => {
    await using cluster = await startTestCluster({ topics: ['orders'] });
    writeFileSync(import.meta.filename + '.ready', '');
    const countReady = () => readdirSync(import.meta.dirname).filter((it) => it.endsWith('.ready')).length;
    while (countReady() < ${FILES}) await setTimeout(50);
    await using producer = Producer.start({ nameServers: cluster.nameServers, sendTimeoutMs: 60_000 });
    await producer.send({ topic: 'orders', body: '${index}', delayMs: 3_600_000 });
    await cluster.advance('1h');
    assert.deepEqual((await cluster.messages('orders')).map(({ body }) => String(body)), ['${index}']);
  });`;

const FAKE_TIMERS = {
  'node:test': "(await import('node:test')).mock.timers.enable();",
  vitest: "(await import('vitest')).vi.useFakeTimers();",
};

/** Returns the number of tests that have passed. */
async function runFiles(runner: keyof typeof runners, name: string, texts: readonly string[]) {
  const folder = `${runner.replace(':', '-')}-${name}`;
  mkdirSync(join(project, folder));
  for (const [index, text] of texts.entries()) {
    const own = text.replace("from 'node:test'", `from '${runner}'`);
    writeFileSync(join(project, folder, `${index}.test.mjs`), own);
  }
  const output = await run(['node', ...runners[runner](folder).split(' ')], { cwd: project, env });
  expect(listLeftovers()).toEqual([]);
  return output.match(/^ok \d/gm)?.length;
}

for (const runner of ['node:test', 'vitest'] as const) {
  test(`${runner} runs the example, and the guide's test with fake timers`, async () => {
    const faked = readGuide().replace('async () => {', `$& ${FAKE_TIMERS[runner]}`);
    const texts = [readInstalled('examples/orders.test.mjs'), faked];
    expect(await runFiles(runner, 'examples', texts)).toBe(2);
  });

  test(`${runner} runs eight files with a cluster each at the same time`, async () => {
    const texts = Array.from({ length: FILES }, (_, index) => parallelFile(index));
    expect(await runFiles(runner, 'parallel', texts)).toBe(FILES);
  });
}

test('the installed command runs a test cluster', async () => {
  const command = ['node_modules/.bin/gantry', 'up', '--test', '--topic', 'orders'];
  await using up = new Running(command, { cwd: project, env });
  const { httpUrl } = JSON.parse((await up.seen(/^.*\n/))[0]) as { httpUrl: string };
  const sent = await fetch(`${httpUrl}/v1/topics/orders/messages`, { method: 'POST', body: 'hi' });
  expect(sent.status).toBe(200);
  expect(await up.stop()).toMatchObject({ code: 0 });
  expect(listLeftovers()).toEqual([]);
});

test("the types take the guide's test, and refuse a wrong type of topic", async () => {
  writeFileSync(join(project, 'right.mts'), readGuide());
  writeFileSync(join(project, 'wrong.mts'), readGuide().replace("'Delay'", "'Later'"));
  const options = '--noEmit --strict --module nodenext --target esnext --types node --typeRoots';
  const words = [
    ...options.split(' '),
    join(ROOT, 'node_modules/@types'),
    'right.mts',
    'wrong.mts',
  ];
  const compiler = [process.execPath, join(ROOT, 'node_modules/typescript/bin/tsc')];
  const output = await new Running([...compiler, ...words], { cwd: project }).done(2);
  expect(output.match(/^\S+(?=\(\d+,\d+\): error)/gm)).toEqual(['wrong.mts']);
});

test('neither the client nor the kit loads a server into the test', () => {
  const files = new Set(['dist/client.js', 'dist/testing.js']);
  for (const file of files) {
    const text = readInstalled(file);
    expect(text, file).not.toMatch(/\b(?:MessageStore = class|function startProxy)\b/);
    for (const [, name = ''] of text.matchAll(/^(?:import|export) [^\n]*"(\.[^"]+)";$/gm)) {
      files.add(join(dirname(file), name));
    }
  }
  expect(files.size).toBeGreaterThan(2);
});
