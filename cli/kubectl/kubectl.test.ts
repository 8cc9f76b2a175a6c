import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { ExitName } from '../../runtime/command/mod.ts';
import { Scratch } from '../../test/processes/scratch.ts';
import { findKubectl } from './kubectl.ts';

const scratch = new Scratch();

afterAll(() => {
  scratch[Symbol.dispose]();
});

/** A program that does what the shell lines say. */
function program(lines: string): string {
  const path = join(scratch.path, `kubectl-${Math.random()}`);
  writeFileSync(path, `#!/bin/sh\n${lines}\n`);
  chmodSync(path, 0o755);
  return path;
}

test('words reach kubectl as they are, after the options that choose a Kubernetes', async () => {
  const options = { namespace: 'a b', context: '$(id)', kubeconfig: undefined };
  const kubectl = findKubectl(options, program(`printf '%s\\n' "$@"`));
  expect(await kubectl.run(['get', '; echo "x"', '*'])).toBe(
    '--context=$(id)\n--namespace=a b\nget\n; echo "x"\n*\n',
  );
  expect(kubectl.hint('status')).toMatch(
    / kubernetes status '--context=\$\(id\)' '--namespace=a b'$/,
  );
});

test('a kubectl that is not there is named, with where to get it', async () => {
  const kubectl = findKubectl({}, join(scratch.path, 'none'));
  await expect(kubectl.run(['get'])).rejects.toMatchObject({
    exit: 'Unavailable',
    message: expect.stringContaining('Cannot run kubectl: it is not installed'),
  });
});

test.each<[string, ExitName, string?]>([
  [
    'error: the server doesn\'t have a resource type "rocketmqclusters"',
    'NotFound',
    'install the operator',
  ],
  ['Error from server (NotFound): namespaces "x" not found', 'NotFound'],
  ['Error in configuration: context was not found for specified context: x', 'NotFound'],
  ['error: context "x" does not exist', 'NotFound'],
  ['error: stat /x: no such file or directory', 'NotFound'],
  [
    'Error from server (Forbidden): pods is forbidden: User "u" cannot list resource "pods"',
    'Rejected',
    'ClusterRole `view`',
  ],
  ['error: You must be logged in to the server (Unauthorized)', 'Rejected'],
  [
    'The connection to the server 127.0.0.1:1 was refused - did you specify the right host or port?',
    'Unreachable',
    'kubectl cluster-info',
  ],
  ['Unable to connect to the server: dial tcp: lookup x: no such host', 'Unreachable'],
  ['Error from server (BadRequest): container "broker" is waiting to start', 'Rejected'],
  ['error: something new', 'Failed'],
])('%s', async (said, exit, remedy = '') => {
  const noise = 'E0101 00:00:00.000000 1 memcache.go:265] "Unhandled Error"';
  const file = join(scratch.path, 'said');
  writeFileSync(file, `${noise}\n${said}\n`);
  const failing = findKubectl({}, program(`cat ${file} >&2; exit 1`)).run([]);
  const error: unknown = await failing.catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ exit });
  const { message } = error as Error;
  expect(message.startsWith(`kubectl failed: ${said}`)).toBe(true);
  expect(message).toContain(remedy);
  expect(message).not.toContain('memcache');
});
