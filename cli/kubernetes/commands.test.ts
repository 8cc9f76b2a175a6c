/** Tests command lines with a fake `kubectl` that records its arguments. */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { PLUGIN } from '../../runtime/command/mod.ts';
import { printedBy } from '../../test/fakes/output.ts';
import { everything } from '../../test/kubernetes/fixtures/orders.ts';
import { Scratch } from '../../test/processes/scratch.ts';
import { kubectlPlugin, program } from '../program.ts';

let scratch: Scratch;

beforeEach(() => {
  scratch = new Scratch();
  const objects = join(scratch.path, 'objects');
  writeFileSync(objects, JSON.stringify({ items: everything() }));
  const calls = join(scratch.path, 'calls');
  const kubectl = join(scratch.path, 'kubectl');
  writeFileSync(kubectl, `#!/bin/sh\necho "$*" >> ${calls}\n/bin/cat ${objects}\n`);
  chmodSync(kubectl, 0o755);
  vi.stubEnv('PATH', scratch.path);
  vi.stubEnv('GANTRY_AS', PLUGIN);
});

afterEach(() => {
  vi.unstubAllEnvs();
  process.exitCode = undefined;
  scratch[Symbol.dispose]();
});

/** Runs a command line; returns the last call of `kubectl`. */
async function lastCall(command: Command, words: string): Promise<string> {
  await printedBy(() => command.parseAsync(words.split(' '), { from: 'user' }));
  return readFileSync(join(scratch.path, 'calls'), 'utf8').trimEnd().split('\n').at(-1) ?? '';
}

test('the options that choose a Kubernetes may stand before and after the command', async () => {
  const changed = '--context=far --namespace=mq annotate --overwrite rocketmqcluster';
  expect(await lastCall(kubectlPlugin(), '--context far pause orders -n mq')).toContain(changed);
  const words = 'kubernetes --context far -n other pause -n mq orders';
  expect(await lastCall(program(), words)).toContain(changed);
});

test('options after the cluster of `admin` belong to the command that runs there', async () => {
  const expected = /^--namespace=mq exec .* -- gantry admin topic list -n a:1 -o json$/;
  const words = 'admin orders topic list -n a:1 -o json';
  expect(await lastCall(kubectlPlugin(), `-n mq ${words}`)).toMatch(expected);
  expect(await lastCall(program(), `kubernetes -n mq ${words}`)).toMatch(expected);
});

test.each(['-o json', '--output=json', '--help', '-v', '--version', '--context far'])(
  '`admin` passes %s on, also when no option stands before it',
  async (option) => {
    const words = `admin orders topic list ${option}`;
    const expected = new RegExp(` -- gantry admin topic list --nameserver \\S+ ${option}$`);
    expect(await lastCall(program(), `kubernetes ${words}`)).toMatch(expected);
    expect(await lastCall(kubectlPlugin(), words)).toMatch(expected);
  },
);

test.each([
  ['restart --all', "unknown option '--all'"],
  ['restart -- --all', 'Expected a name of small letters'],
  ['logs orders --lines x', 'Expected a whole number'],
  ['drain orders', "missing required argument 'broker set'"],
  ['status -o yaml', 'Allowed choices are table, json'],
])('kubectl gantry %s: %s', async (words, complaint) => {
  const { errors } = await printedBy(() =>
    kubectlPlugin()
      .parseAsync(words.split(' '), { from: 'user' })
      .catch(() => undefined),
  );
  expect(errors).toContain(complaint);
  expect(errors).toContain('(kubectl gantry ');
});
