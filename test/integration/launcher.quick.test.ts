/** `bin/gantry` on different machines: which Node it selects, and what it runs. */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  readFileSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Scratch } from '../processes/scratch.ts';

let scratch: Scratch;

beforeEach(() => {
  scratch = new Scratch();
  const launcher = write('app/bin/gantry', '');
  copyFileSync(new URL('../../bin/gantry', import.meta.url), launcher);
  chmodSync(launcher, 0o755);
});

afterEach(() => {
  scratch[Symbol.dispose]();
});

function write(path: string, text: string, seconds?: number): string {
  const whole = join(scratch.path, path);
  mkdirSync(dirname(whole), { recursive: true });
  writeFileSync(whole, text);
  if (seconds !== undefined) utimesSync(whole, seconds, seconds);
  return whole;
}

/** A program that prints its version, or else the command that it should run. */
function node(path: string, version: string): void {
  const program = `#!/bin/sh\nif [ "$1" = --version ]; then echo ${version}; else echo "${path} $*"; fi\n`;
  chmodSync(write(path, program), 0o755);
}

function launch(): { status: number | null; output: string } {
  const tools = dirname(execFileSync('which', ['readlink'], { encoding: 'utf8' }).trim());
  const empty = join(scratch.path, 'system');
  for (const tool of ['readlink', 'find']) {
    write(`system/${tool}`, `#!/bin/sh\nexec ${tools}/${tool} "$@"\n`);
    chmodSync(join(empty, tool), 0o755);
  }
  const { status, stdout, stderr } = spawnSync(
    join(scratch.path, 'app/bin/gantry'),
    ['broker', 'a b'],
    { env: { PATH: empty }, encoding: 'utf8' },
  );
  return { status, output: `${stdout}${stderr}`.replaceAll(scratch.path, '') };
}

const PACKAGED = 'app/dist/main.js';

test('the Node that npm brought is taken before the system has its say', () => {
  node('app/node_modules/node/bin/node', 'v26.15.1');
  node('system/node', 'v27.0.0');
  write(PACKAGED, '');
  expect(launch().output).toMatch(/^app\/node_modules\/node\/bin\/node .*main\.js broker a b\n$/);
});

test.each(['v26.0.0', 'v100.0.0'])("what was built runs on the system's Node %s", (version) => {
  node('system/node', version);
  write(PACKAGED, '');
  expect(launch().output).toMatch(/^system\/node .*main\.js broker a b\n$/);
});

test('an old Node alone is refused with what to do', () => {
  node('system/node', 'v24.21.0');
  write(PACKAGED, '');
  expect(launch()).toEqual({
    status: 69,
    output: 'gantry: needs Node 26 or newer (found v24.21.0 at /system/node): install it.\n',
  });
});

test('no Node at all is refused with what to do', () => {
  write(PACKAGED, '');
  expect(launch()).toEqual({
    status: 69,
    output: 'gantry: needs Node 26 or newer: install it.\n',
  });
});

test('a package that was never built is refused with what to do', () => {
  node('system/node', 'v26.0.0');
  expect(launch()).toEqual({
    status: 69,
    output:
      'gantry: /app was installed without being built, as npm ran no scripts. Install the file that `npm pack` makes.\n',
  });
});

test('sources need the Node that their packages bring along', () => {
  node('system/node', 'v22.22.0');
  write('app/cli/main.ts', '');
  write('app/node_modules/some/index.js', '');
  expect(launch()).toEqual({
    status: 69,
    output:
      'gantry: needs Node 26 or newer (found v22.22.0 at /system/node): run `npm ci` in /app, which brings Node 26 along.\n',
  });
});

test('a checkout without packages is refused with what to do', () => {
  node('system/node', 'v26.0.0');
  write('app/cli/main.ts', '');
  expect(launch()).toEqual({
    status: 69,
    output: 'gantry: its packages are not installed. Run `npm ci` in /app.\n',
  });
});

test.each([
  ['what was built', { built: 2000, source: 1000, test: 3000 }, 'dist/main.js'],
  ['its sources when one is newer', { built: 2000, source: 3000, test: 1000 }, 'cli/main.ts'],
])('a checkout runs %s', (_what, { built, source, test: tested }, program) => {
  node('app/node_modules/node/bin/node', 'v26.15.1');
  write(PACKAGED, '', built);
  write('app/cli/main.ts', '', 1);
  write('app/broker/deep/main.ts', '', source);
  write('app/broker/deep/main.test.ts', '', tested);
  write('app/node_modules/some/index.ts', '', 9000);
  expect(launch().output).toContain(`/app/${program} broker a b`);
});

test('packages are installed though the sources do not compile, and that is said', () => {
  write('failing/npm', '#!/bin/sh\necho "error TS1005"\nexit 2\n');
  chmodSync(join(scratch.path, 'failing/npm'), 0o755);
  const text = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
  const { scripts } = JSON.parse(text) as { scripts: { prepare: string } };
  const { status, stderr } = spawnSync('sh', ['-c', scripts.prepare], {
    env: { PATH: `${join(scratch.path, 'failing')}:${process.env['PATH'] ?? ''}` },
    encoding: 'utf8',
  });
  expect(status).toBe(0);
  expect(stderr).toMatch(/the sources do not compile here\. bin\/gantry runs them/);
});
