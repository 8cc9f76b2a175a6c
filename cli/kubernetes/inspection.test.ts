import { afterEach, expect, test } from 'vitest';
import { FakeKubectl } from '../../test/fakes/kubectl.ts';
import { printedBy } from '../../test/fakes/output.ts';
import { everything, pods } from '../../test/kubernetes/fixtures/orders.ts';
import { chosenPods } from '../kubectl/mod.ts';
import { admin, withNameServers } from './admin.ts';
import { logs } from './inspection.ts';

afterEach(() => {
  process.exitCode = undefined;
});

test.each([
  [undefined, 3],
  ['broker', 2],
  ['main', 2],
  ['orders-main', 2],
  ['BrokerSet/orders-main', 2],
  ['NameServer/orders', 1],
  ['orders-main-1', 1],
  ['orders-main-0-0', 1],
])('the logs of %s are those of %i pods', (part, count) => {
  expect(chosenPods(pods, { cluster: 'orders', part })).toHaveLength(count);
});

test('the logs of nothing that is there are refused with what is', async () => {
  const kubectl = new FakeKubectl(everything());
  await expect(
    logs(kubectl, { cluster: 'orders', part: 'proxy' }, { lines: 1 }),
  ).rejects.toMatchObject({
    exit: 'NotFound',
    message: expect.stringContaining('has no "proxy": it has nameserver, nameserver/orders,'),
  });
});

test('the lines of all pods are in the order of their times', async () => {
  const kubectl = new FakeKubectl(everything());
  const line = (second: number): string => `{"time":"2026-01-01T00:00:0${second}Z"}`;
  for (const [at, { metadata }] of pods.entries()) {
    kubectl.answers.set(`logs ${metadata.name}`, `${line(at)}\n${line(at + 4)}\n`);
  }
  const { output } = await printedBy(() =>
    logs(kubectl, { cluster: 'orders', part: undefined }, { lines: 4 }),
  );
  expect(output.split('\n')).toEqual([
    `orders-main-1-0 | ${line(2)}`,
    `orders-nameserver-0 | ${line(4)}`,
    `orders-main-0-0 | ${line(5)}`,
    `orders-main-1-0 | ${line(6)}`,
    '',
  ]);
});

test('admin runs in a name server, with the exit code of the command', async () => {
  const kubectl = new FakeKubectl(everything());
  kubectl.started = 'echo "gantry: no" >&2; echo "command terminated with exit code 4" >&2; exit 4';
  const { errors } = await printedBy(() =>
    admin(kubectl, 'orders', ['topic', 'list', '-o', 'json']),
  );
  expect(kubectl.calls.at(-1)?.join(' ')).toBe(
    'exec --stdin --container=nameserver orders-nameserver-0 -- gantry admin topic list --nameserver orders-nameserver-0.orders:9876 -o json',
  );
  expect(process.exitCode).toBe(4);
  expect(errors).toBe('gantry: no\n');
});

test.each([
  ['topic list', 'topic list --nameserver a'],
  ['send -t x --body -- --y', 'send --nameserver a -t x --body -- --y'],
  ['broker config set a=b', 'broker config set --nameserver a a=b'],
  ['dead-letter send g --all', 'dead-letter send --nameserver a g --all'],
  ['topic list -n b', 'topic list -n b'],
  ['topic list --nameserver=b', 'topic list --nameserver=b'],
  ['topic --help', 'topic --help'],
  ['topic lsit', 'topic lsit'],
])('gantry admin %s', (words, expected) => {
  expect(withNameServers(words.split(' '), 'a').join(' ')).toBe(expected);
});
