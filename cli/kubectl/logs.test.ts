import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { FakeKubectl } from '../../test/fakes/kubectl.ts';
import { everything } from '../../test/kubernetes/fixtures/orders.ts';
import type { Kubectl } from './kubectl.ts';
import { followLogs } from './logs.ts';

test('the lines of each chosen pod are followed, until the signal ends all processes', async () => {
  const fake = new FakeKubectl(everything());
  const children: ChildProcess[] = [];
  const kubectl: Kubectl = {
    run: (args) => fake.run(args),
    hint: (command) => command,
    start: (args) => {
      const child = spawn('sh', ['-c', 'echo "$@"; read never', 'sh', ...args]);
      children.push(child);
      return child;
    },
  };
  const stop = new AbortController();
  const lines: string[] = [];
  const onLine = (pod: string, line: string): void => {
    if (lines.push(`${pod}: ${line}`) === 2) stop.abort();
  };
  const choice = { cluster: 'orders', part: 'broker' };
  await followLogs(kubectl, { ...choice, lines: 7, signal: stop.signal, onLine });
  expect(lines.toSorted()).toEqual([
    'orders-main-0-0: logs orders-main-0-0 --container=broker --tail=7 --follow',
    'orders-main-1-0: logs orders-main-1-0 --container=broker --tail=7 --follow',
  ]);
  const ends = await Promise.all(children.map((child) => once(child, 'exit')));
  expect(ends.map(([, signal]) => signal)).toEqual(['SIGTERM', 'SIGTERM']);
});
