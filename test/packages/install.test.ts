/** The package as users install it, in an empty folder outside the checkout. */

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isAtLeast } from '../levels/level.ts';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { cloneInto, ownPath, run } from './clone.ts';
import { tryClosedCluster } from './closed-cluster.ts';

const scratch = new Scratch();
let clone: string;
const env = { PATH: `${dirname(process.execPath)}:${ownPath}` };
/** The example program in the client's documentation, and the same for the package `gantry`. */
let clientExample: string;
let example: string;

beforeAll(async () => {
  clone = await cloneInto(scratch.path);
  const page = readFileSync(join(clone, 'docs/guides/client.md'), 'utf8');
  clientExample = /```js\n(.*?)```/s.exec(page)?.[1] ?? '';
  example = clientExample.replace("'gantry-client'", "'gantry'");
});

afterAll(() => {
  scratch[Symbol.dispose]();
});

const forms = {
  'npm pack': async () => {
    const printed = await run(['npm', 'pack', '--silent'], { cwd: clone });
    return join(clone, printed.trim().split('\n').at(-1) ?? '');
  },
  git: () => Promise.resolve(`git+file://${clone}`),
} as const;

/** To install from git, npm installs all tools and builds, which takes minutes. */
const tried = Object.entries(forms).filter(([form]) => isAtLeast('release') || form !== 'git');

describe.each(tried)('what comes by %s', (form, source) => {
  const folder = join(scratch.path, form.replace(' ', '-'));

  beforeAll(async () => {
    mkdirSync(folder);
    const allowed = { npm_config_allow_git: 'all' }; // npm 12 requires it.
    await run(['npm', 'install', await source()], { cwd: folder, env: allowed });
  });

  test('is what is built, its manual and an example', () => {
    const installed = join(folder, 'node_modules/gantry');
    const files = readdirSync(installed, { recursive: true, encoding: 'utf8' });
    expect(files.filter((file) => !file.includes('/')).toSorted()).toEqual(
      [
        'LICENSE',
        'README.md',
        'README.zh-CN.md',
        'bin',
        'dist',
        'docs',
        'examples',
        'package.json',
      ].toSorted(),
    );
    expect(files.filter((file) => /\.test\.|(?<!\.d)\.ts$|\.tar$/.test(file))).toEqual([]);
  });

  test('names the libraries in it, and brings none of them along', () => {
    const text = (file: string) =>
      readFileSync(join(folder, 'node_modules/gantry/dist', file), 'utf8');
    expect(text('sbom.cdx.json')).toContain('"purl": "pkg:npm/pino@');
    expect(text('THIRD-PARTY-NOTICES.txt')).toMatch(/^pino \S+ \(MIT\)$/m);
    const installed = readdirSync(join(folder, 'node_modules')).filter((name) => name[0] !== '.');
    expect(installed.toSorted()).toEqual(['@koromix', '@node-rs', 'gantry', 'koffi']);
  });

  test('runs a cluster, its dashboard and a client', async () => {
    const nameServer = '127.0.67.26:9876';
    const gantry = (...command: readonly string[]) =>
      run(['node_modules/.bin/gantry', ...command], { cwd: folder, env });

    expect(await gantry('version')).toContain(`(Node ${process.version}`);
    const started = await gantry('up', '--nameserver', nameServer);
    await gantry('admin', 'send', '-n', nameServer, '--topic', 'Hello', '--body', 'sent');
    const consume = ['admin', 'consume', '-n', nameServer, '--topic', 'Hello', '--count', '1'];
    expect(await gantry(...consume)).toMatch(/ sent$/m);

    const [, url = ''] = /^dashboard +(http:\S+)$/m.exec(started) ?? [];
    const read = async (path: string) => (await fetch(new URL(path, url))).text();
    const [, script = ''] = /<script[^>]* src="([^"]+)"/.exec(await read('')) ?? [];
    expect(await read(script)).toContain('api/');
    await expect.poll(() => read('api/topics'), { timeout: 20_000 }).toContain('"Hello"');

    const program = join(folder, 'client.mjs');
    writeFileSync(program, example.replace('127.0.0.1:9876', nameServer));
    await using client = new Running(['node', program], { cwd: folder, env });
    await client.seen(/^hi$/m);
    await gantry('down', '--delete-data', '--yes');
  });

  test('runs a closed, replicated cluster with proxy and dashboard', async () => {
    await expect(tryClosedCluster(folder, env)).resolves.toBeUndefined();
  }, 240_000);

  test("runs a container by RocketMQ's command", async () => {
    const file = 'broker.conf';
    writeFileSync(join(folder, file), 'storePathRootDir=store\n');
    const script = 'node_modules/.bin/mqbrokercontainer';
    const command = ['sh', script, '-b', file, 'bindAddress=127.0.67.126'];
    await using container = new Running(command, { cwd: folder, env });
    await container.seen(/"Ready"/);
    expect(await container.stop()).toMatchObject({ code: 0 });
    expect(container.output).toContain('Broker stopped');
  });
});

test('the client alone brings no server and no library, and runs', async () => {
  const folder = join(scratch.path, 'client');
  mkdirSync(folder);
  const packed = await run(['npm', 'pack', '--silent', './dist/gantry-client'], { cwd: clone });
  await run(['npm', 'install', join(clone, packed.trim())], { cwd: folder });
  const list = (path: string) =>
    readdirSync(join(folder, path)).filter((name) => !name.startsWith('.'));
  expect(list('node_modules')).toEqual(['gantry-client']);
  expect(list('node_modules/gantry-client').toSorted().join(' ')).toBe(
    'LICENSE README.md REFERENCE.md client.js package.json types',
  );
  const bundle = readFileSync(join(folder, 'node_modules/gantry-client/client.js'), 'utf8');
  const classes = bundle.match(/\b(?:Remoting(?:Client|Server)|MessageStore)(?= = class)/g);
  expect(classes).toEqual(['RemotingClient']);

  const nameServer = '127.0.67.30:9876';
  const gantry = (...command: readonly string[]) =>
    run(['node_modules/.bin/gantry', ...command], { cwd: join(scratch.path, 'npm-pack'), env });
  await gantry('up', '--nameserver', nameServer);
  const program = clientExample.replace('127.0.0.1:9876', nameServer);
  writeFileSync(join(folder, 'example.mjs'), `${program}console.log('started');`);
  await using client = new Running(['node', 'example.mjs'], { cwd: folder, env });
  await client.seen(/^hi$/m);
  await client.seen(/^started$/m);
  // It ends by itself only if `close` leaves no timer and no connection.
  expect(await client.stop('SIGINT')).toMatchObject({ code: 0 });
  await gantry('down', '--delete-data', '--yes');
});

test.each(['npm-pack', 'client'])(
  'the types in %s take the example, and refuse another',
  async (name) => {
    const folder = join(scratch.path, name);
    const right = name === 'client' ? clientExample : example;
    writeFileSync(join(folder, 'right.mts'), right);
    writeFileSync(join(folder, 'wrong.mts'), right.replace("topic: 'Hello'", 'topic: 1'));
    const packages = join(clone, 'node_modules');
    const options = '--noEmit --strict --module nodenext --target es2022 --types node --typeRoots';
    const compile = (file: string) => {
      const words = [...options.split(' '), join(packages, '@types'), file];
      return new Running([process.execPath, join(packages, 'typescript/bin/tsc'), ...words], {
        cwd: folder,
      });
    };
    expect(await compile('right.mts').done()).toBe('');
    const wrong = await compile('wrong.mts').done(2);
    expect(wrong).toContain("'number' is not assignable to type 'string'");
  },
);
