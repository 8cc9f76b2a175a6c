import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { CommandError } from '../../runtime/command/mod.ts';
import { FakeKubectl } from '../../test/fakes/kubectl.ts';
import { printedBy } from '../../test/fakes/output.ts';
import { everything } from '../../test/kubernetes/fixtures/orders.ts';
import { Scratch } from '../../test/processes/scratch.ts';
import { report } from './inspection.ts';

let scratch: Scratch;
let kubectl: FakeKubectl;

beforeEach(() => {
  scratch = new Scratch();
  kubectl = new FakeKubectl([
    ...everything(),
    event('orders-main-0-0', '2026-01-01T00:00:02Z'),
    event('data-orders-main-0-0', '2026-01-01T00:00:01Z'),
    event('other-0', '2026-01-01T00:00:00Z'),
  ]);
  kubectl.answers.set('version', '{"serverVersion":{"gitVersion":"v1.34.4"}}');
  kubectl.answers.set('logs', 'it started with password=hunter2\n');
});

afterEach(() => {
  scratch[Symbol.dispose]();
});

function event(name: string, lastTimestamp: string) {
  const about = { involvedObject: { kind: 'Pod', name }, type: 'Normal', reason: 'Pulled' };
  return { kind: 'Event', metadata: { name }, ...about, count: 2, lastTimestamp, message: 'a\nb' };
}

const read = (file: string): string => readFileSync(join(scratch.path, 'r', file), 'utf8');

test('a report has what there is, without secrets, and a list of it', async () => {
  const folder = join(scratch.path, 'r');
  const { output } = await printedBy(() => report(kubectl, 'orders', { folder }));
  expect(output).toContain('Look through it before you send it');
  expect(output).toContain(read('contents.txt').trimEnd());
  expect(readdirSync(folder)).toEqual(
    expect.arrayContaining([
      'cluster.yaml',
      'pods.yaml',
      'tenants.yaml',
      'versions.yaml',
      'events.txt',
      'logs',
    ]),
  );
  expect(read('logs/orders-main-0-0.log')).toBe('it started with password=(left out)\n');
  expect(read('events.txt')).toBe(
    `2026-01-01T00:00:01.000Z Normal Pulled Pod/data-orders-main-0-0 (2 times): a | b
2026-01-01T00:00:02.000Z Normal Pulled Pod/orders-main-0-0 (2 times): a | b
`,
  );
  expect(kubectl.calls.flat().join(' ')).not.toMatch(/secret/i);
  expect(statSync(folder).mode & 0o077).toBe(0);
});

test('what may not be read is missing, and the report says so', async () => {
  kubectl.answers.set('get events', new CommandError('Rejected', 'events is forbidden'));
  await printedBy(() => report(kubectl, 'orders', { folder: join(scratch.path, 'r') }));
  expect(read('contents.txt')).toContain('NOT COLLECTED: events: events is forbidden');
});

test('a folder with other files is refused', async () => {
  writeFileSync(join(scratch.path, 'mine'), '');
  await expect(report(kubectl, 'orders', { folder: scratch.path })).rejects.toMatchObject({
    exit: 'Usage',
    message: expect.stringContaining('is not empty'),
  });
});
