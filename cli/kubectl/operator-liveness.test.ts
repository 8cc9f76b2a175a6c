import { expect, test } from 'vitest';
import { CommandError } from '../../runtime/command/mod.ts';
import { FakeKubectl } from '../../test/fakes/kubectl.ts';
import { lease, orders } from '../../test/kubernetes/fixtures/orders.ts';
import { livenessText, OperatorLeases } from './operator-liveness.ts';

const NOW = Date.parse('2026-01-01T12:00:00Z');
const ago = (seconds: number): string => new Date(NOW - seconds * 1000).toISOString();

/** The liveness of an operator whose lease was renewed then, and once more while it is watched. */
async function lifeOf(renewed: string, later = renewed) {
  const kubectl = new FakeKubectl([lease(renewed)]);
  const leases = new OperatorLeases(kubectl, {
    now: () => NOW,
    sleep: () => {
      kubectl.objects = [lease(later)];
      return Promise.resolve();
    },
  });
  return { liveness: await leases.of(orders), kubectl, leases };
}

test('an operator that renews its lease runs, and each lease is read once', async () => {
  const { liveness, leases, kubectl } = await lifeOf(ago(3));
  expect(liveness).toEqual({ state: 'Runs', lease: 'mq/gantry-operator' });
  expect(livenessText(liveness, NOW)).toBeUndefined();
  await leases.of(orders);
  expect(kubectl.calls).toHaveLength(1);
});

test('without a renewal for more than 30 s, the status is old since the last one', async () => {
  expect((await lifeOf(ago(30))).liveness.state).toBe('Runs');
  const { liveness } = await lifeOf(ago(31));
  expect(liveness).toMatchObject({ state: 'Gone', since: ago(31) });
  expect(livenessText((await lifeOf(ago(600))).liveness, NOW)).toBe(
    'nobody has kept it current since 2026-01-01T11:50:00.000Z (10 minutes ago): the operator "mq/gantry-operator" does not run',
  );
});

test('an old lease that cannot be read again does not count as renewed', async () => {
  expect((await lifeOf(ago(600), 'no time')).liveness.state).toBe('Unknown');
});

test.each([3600, -3600])('a clock that differs by %i s is no reason to call it old', async (by) => {
  expect((await lifeOf(ago(by), ago(by - 2))).liveness.state).toBe('Runs');
  expect((await lifeOf(ago(by))).liveness.state).toBe('Gone');
});

test.each([
  [new CommandError('Rejected', 'Forbidden'), 'you have no right to read its lease'],
  [new CommandError('NotFound', 'gone'), 'its lease is gone'],
  ['{}', 'has no renewTime'],
])('an age that cannot be known is said to be unknown: %s', async (answer, why) => {
  const kubectl = new FakeKubectl([]);
  kubectl.answers.set('get', answer);
  const liveness = await new OperatorLeases(kubectl).of(orders);
  expect(liveness.state).toBe('Unknown');
  expect(livenessText(liveness, NOW)).toContain(`its age is unknown: `);
  expect(livenessText(liveness, NOW)).toContain(why);
});

test.each([{}, { 'gantrymq.io/operator': '--all/x' }, { 'gantrymq.io/operator': 'a' }])(
  'what is no lease is not asked for: %j',
  async (annotations) => {
    const kubectl = new FakeKubectl([]);
    const object = { ...orders, metadata: { ...orders.metadata, annotations } };
    expect((await new OperatorLeases(kubectl).of(object)).state).toBe('Unknown');
    expect(kubectl.calls).toEqual([]);
  },
);
