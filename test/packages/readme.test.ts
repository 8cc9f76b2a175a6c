/**
 * The commands and programs of the README, in its order, as a user with a fresh clone would try
 * them. `test/kubernetes` tests the parts about Kubernetes.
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

test('leads from nothing to messages in its order, and leaves nothing running', async () => {
  const readme = readFileSync(join(folder, 'README.md'), 'utf8').replaceAll(
    '/tmp/',
    `${scratch.path}/`,
  );
  const [before = ''] = readme.split('\n## On Kubernetes');
  const tried = before.replace(/\n## Test it\n.*?(?=\n## )/s, '');
  const output: string[] = [];
  for (const [, language, text = ''] of tried.matchAll(/```(sh|js)\n(.*?)```/gs)) {
    if (language === 'js') writeFileSync(join(folder, /^\/\/ (\S+)/.exec(text)?.[1] ?? ''), text);
    else if (/^bin\/gantry (?:nameserver|broker) /m.test(text)) await serve(text);
    else output.push(await follow(text));
  }
  const said = output.join('\n');
  expect(said).toContain('SEND_OK');
  expect(said).toMatch(/^hi$/m);
  expect(said).toContain('received: hi from gRPC');
  expect(servers).toHaveLength(3);
  expect(await run(['bin/gantry', 'status'], { cwd: folder })).toContain('quickstart: stopped');
}, 600_000);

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
