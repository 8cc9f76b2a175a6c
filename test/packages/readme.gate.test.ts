/**
 * The commands and programs of the README and of the guides that need no Kubernetes, in their
 * order, as a user with a fresh clone would try them.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { cloneInto, ownPath, run } from './clone.ts';

const scratch = new Scratch();
const servers: Running[] = [];
/** The user's current folder; commands may change it. */
let folder: string;

beforeAll(async () => {
  folder = await cloneInto(scratch.path);
});

afterAll(async () => {
  for (const server of servers) await server.stop();
  scratch[Symbol.dispose]();
});

test('the README leads from nothing to messages, and leaves nothing running', async () => {
  const [firstScreen = ''] = read('README.md').split('\n## Test it\n');
  const said = await followPage(firstScreen);
  expect(said).toContain('SEND_OK');
  expect(said).toContain('"body":"hi from curl"');
  expect(said).toContain('received: hi from gRPC');
  expect(await status()).toContain('quickstart: stopped');
}, 600_000);

test('the guide to a local cluster leads to a program that gets its message', async () => {
  expect(await followPage(read('docs/guides/local-cluster.md'))).toMatch(/^hi$/m);
  expect(await status()).toContain('quickstart: stopped');
}, 600_000);

test('the guide to HTTP sends, receives, acknowledges and extends without an error', async () => {
  // Its blocks share variables.
  const blocks = [...read('docs/guides/http.md').matchAll(/```sh\n(.*?)```/gs)];
  const said = await follow(blocks.map(([, commands]) => commands).join(''));
  expect(said).toContain('"body":"order 7 is paid"');
  expect(said).toMatch(/\{"results":\[\{\}.*\{"receiptHandle":/s);
  expect(said).not.toContain('"code":');
  expect(await status()).toContain('quickstart: stopped');
}, 600_000);

test('the guide without Kubernetes starts three servers that take a message', async () => {
  expect(await followPage(read('docs/guides/without-kubernetes.md'))).toContain('SEND_OK');
  expect(servers).toHaveLength(3);
}, 600_000);

const status = (): Promise<string> => run(['bin/gantry', 'status'], { cwd: folder });

function read(page: string): string {
  return readFileSync(join(folder, page), 'utf8').replaceAll('/tmp/', `${scratch.path}/`);
}

/** Runs the `sh` blocks of a page, saves its `js` blocks, and returns what the commands printed. */
async function followPage(page: string): Promise<string> {
  const output: string[] = [];
  for (const [, language, text = ''] of page.matchAll(/```(sh|js)\n(.*?)```/gs)) {
    if (language === 'js') writeFileSync(join(folder, /^\/\/ (\S+)/.exec(text)?.[1] ?? ''), text);
    else if (/^bin\/gantry (?:nameserver|broker) /m.test(text)) await serve(text);
    else output.push(await follow(text));
  }
  return output.join('\n');
}

/** Runs commands in the folder where the last ones ended. */
async function follow(commands: string): Promise<string> {
  const place = join(scratch.path, 'place');
  const script = `set -eo pipefail\n${commands}\npwd > '${place}'`;
  const output = await run(['bash', '-c', script], { cwd: folder });
  folder = readFileSync(place, 'utf8').trim();
  return output;
}

/** Runs commands that continue until Ctrl-C, in their own terminal. */
async function serve(commands: string): Promise<void> {
  const script = commands.replace(/^(?=bin\/gantry )/m, 'exec ');
  const server = new Running(['bash', '-c', script], { cwd: folder, env: { PATH: ownPath } });
  servers.push(server);
  await server.seen(/"msg":"Ready"/);
}
