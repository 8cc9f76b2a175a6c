import { describe, expect, test } from 'vitest';
import type { LiveComponent } from '../components.ts';
import { type LiveCluster, templateRolloutOf, waitForTurn } from './upgrade-order.ts';

const [OLD, NEW] = ['1.0.0', '1.1.0'];
const SINCE = '2026-01-01T12:00:00Z';
const TURN = { 'gantrymq.io/turn': NEW };

const component = (operator: string, annotations = {}, status = {}): LiveComponent =>
  ({
    metadata: { annotations },
    spec: {},
    status: {
      conditions: [{ type: 'Ready', status: 'True' }],
      renderedBy: { operator, since: SINCE },
      ...status,
    },
  }) as unknown as LiveComponent;

const due = component(OLD);
const rolling = component(OLD, TURN);
const renewed = component(NEW, TURN);

test('components get the turn one after another', () => {
  expect(templateRolloutOf([due, component(OLD)], NEW).next).toBe(due);
  expect(templateRolloutOf([rolling, due], NEW).next).toBeUndefined();
  expect(templateRolloutOf([renewed, due], NEW).next).toBe(due);
});

describe('a cluster with a version of its own and other pod templates', () => {
  const cluster = (name: string) =>
    ({ metadata: { namespace: 'shop', name, uid: name }, spec: { version: OLD } }) as LiveCluster;
  const [first, second] = [cluster('a'), cluster('b')];
  const wait = (ofFirst: readonly LiveComponent[], options = {}, own = [due]) =>
    waitForTurn(second, [first, second], {
      version: NEW,
      nowMs: Date.parse(SINCE) + 1000,
      pauseMs: 60_000,
      isSupervised: false,
      window: '',
      renewalOf: (one) => templateRolloutOf(one === first ? ofFirst : own, NEW),
      ...options,
    });

  test('waits for all components of the one before, and then for the pause', () => {
    expect(wait([due])?.message).toBe(
      'a restart with the pod templates of operator 1.1.0 is due: shop/a gets it first',
    );
    expect(wait([rolling])?.message).toContain('shop/a has to be ready');
    expect(wait([renewed, due])?.message).toContain('shop/a has to be ready');
    expect(wait([renewed])?.reason).toBe('WaitsForPause');
    expect(wait([renewed], { pauseMs: 1000 })).toBeUndefined();
  });

  test('waits for the window and for a person, unless it has begun', () => {
    expect(wait([], { window: '02:00-06:00' })?.reason).toBe('WaitsForWindow');
    expect(wait([], { isSupervised: true })?.reason).toBe('Supervised');
    expect(wait([due], { window: '02:00-06:00' }, [renewed, due])).toBeUndefined();
  });

  test.each([
    ['has the same templates as before', component(NEW)],
    ['was not ready before its turn', component(OLD, {}, { conditions: [] })],
    ['is suspended', component(OLD, TURN, { phase: 'Suspended' })],
    ['is paused', component(OLD, { 'gantrymq.io/paused': 'true' })],
  ])('does not wait for one that %s', (_why, other) => {
    expect(wait([other])).toBeUndefined();
  });
});
