import { describe, expect, test } from 'vitest';
import { type LiveCluster, waitForTurn } from './upgrade-order.ts';

const NOW_MS = Date.parse('2026-01-01T12:00:00Z');
const LONG_AGO = '2026-01-01T10:00:00Z';

interface Facts {
  readonly version?: string;
  readonly isReady?: boolean;
  readonly reason?: string;
  readonly since?: string;
  readonly spec?: LiveCluster['spec'];
  readonly upgrade?: object;
  readonly annotations?: Readonly<Record<string, string>>;
}

const cluster = (name: string, facts: Facts = {}): LiveCluster => {
  const { version = '1.0.0', isReady = true, since = LONG_AGO, upgrade, spec = {} } = facts;
  const status = isReady ? 'True' : 'False';
  const ready = {
    type: 'Ready',
    status,
    reason: facts.reason ?? 'AllReady',
    message: '',
    lastTransitionTime: since,
  };
  return {
    apiVersion: 'gantrymq.io/v1alpha1',
    kind: 'RocketMQCluster',
    metadata: { name, namespace: 'shop', uid: name, annotations: facts.annotations ?? {} },
    spec,
    status: { version, conditions: [ready], ...(upgrade !== undefined && { upgrade }) },
  } as unknown as LiveCluster;
};

const wait = (
  own: LiveCluster,
  others: readonly LiveCluster[],
  isSupervised = false,
  window = '',
) =>
  waitForTurn(own, [own, ...others], {
    window,
    version: '1.1.0',
    nowMs: NOW_MS,
    pauseMs: 60_000,
    isSupervised,
    renewalOf: () => ({ isUnderWay: false, endedMs: 0 }),
  });

describe('after an upgrade of the operator', () => {
  test('the first cluster by name begins, and the others wait for it', () => {
    const [a, b] = [cluster('a'), cluster('b')];
    expect(wait(a, [b])).toBeUndefined();
    expect(wait(b, [a])).toEqual({
      reason: 'WaitsForTurn',
      message: 'version 1.1.0 is available: shop/a gets it first',
    });
  });

  test('a cluster whose components all name a version holds up nobody', () => {
    const named = { version: '1.0.0' };
    const spec = { nameServer: named, brokerSets: [named] };
    expect(wait(cluster('b'), [cluster('a', { spec })])).toBeUndefined();
    const withProxy = cluster('a', { spec: { ...spec, proxy: {} } });
    const { status, ...rest } = cluster('a', { spec });
    const withControllers = {
      ...rest,
      status: { ...status, components: [{ kind: 'Controller' }] },
    };
    for (const a of [withProxy, withControllers as unknown as LiveCluster]) {
      expect(wait(cluster('b'), [a])?.reason).toBe('WaitsForTurn');
    }
  });

  test('none begins outside the window for upgrades', () => {
    expect(wait(cluster('a'), [], false, '02:00-06:00')).toEqual({
      reason: 'WaitsForWindow',
      message: 'version 1.1.0 is available: it begins in the window 02:00-06:00 UTC',
    });
    expect(wait(cluster('a'), [], false, '11:00-13:00')).toBeUndefined();
  });

  test('clusters of another operator and suspended ones hold up nobody', () => {
    const ofOperator = (name: string): Facts => ({
      annotations: { 'gantrymq.io/operator': `${name}/gantry-operator` },
    });
    const own = cluster('b', ofOperator('one'));
    const upgrading = { version: '1.1.0', isReady: false };
    expect(wait(own, [cluster('a', { ...upgrading, ...ofOperator('two') })])).toBeUndefined();
    expect(wait(own, [cluster('a', { ...upgrading, ...ofOperator('one') })])).toEqual({
      reason: 'WaitsForTurn',
      message: 'version 1.1.0 is available: shop/a has to be ready with it first',
    });
    expect(wait(own, [cluster('a', { ...upgrading, reason: 'Suspended' })])).toBeUndefined();
  });

  test('the next one begins when the one before has been ready for the pause', () => {
    const done = (since: string) => cluster('z', { version: '1.1.0', since });
    expect(wait(cluster('b'), [done('2026-01-01T11:59:30Z')])).toEqual({
      reason: 'WaitsForPause',
      message: 'version 1.1.0 is available: it begins at 2026-01-01T12:00:30Z',
    });
    expect(wait(cluster('b'), [done('2026-01-01T11:58:00Z')])).toBeUndefined();
  });

  test('nobody follows a cluster that is not ready with the new version', () => {
    const busy = { upgrade: { to: '1.1.0', step: 'NameServer/z' } };
    for (const facts of [busy, { version: '1.1.0', isReady: false }]) {
      expect(wait(cluster('a'), [cluster('z', facts)])?.message).toContain(
        'shop/z has to be ready with it first',
      );
    }
  });

  test('a cluster with a version of its own, or that is paused, holds up nobody', () => {
    const own = cluster('a', { spec: { version: '1.0.0' } });
    const paused = cluster('a', { annotations: { 'gantrymq.io/paused': 'true' } });
    expect(wait(cluster('b'), [own, paused])).toBeUndefined();
    expect(wait(own, [cluster('0')])).toBeUndefined();
  });

  test('a cluster with an image of its own waits too: the version is a label of its pods', () => {
    const own = cluster('b', { spec: { image: 'mirror/gantry:1.0.0' } });
    expect(wait(own, [cluster('a')])?.reason).toBe('WaitsForTurn');
  });

  test('a stalled cluster, which may never begin, holds up nobody', () => {
    const stalled = cluster('a');
    const condition = { type: 'Stalled', status: 'True', reason: 'InvalidSpec' };
    const status = { ...stalled.status, conditions: [condition] };
    expect(wait(cluster('b'), [{ ...stalled, status } as unknown as LiveCluster])).toBeUndefined();
  });

  test('a supervised cluster begins when a person names the version', () => {
    const annotations = { 'gantrymq.io/upgrade-to': '1.1.0' };
    expect(wait(cluster('a'), [], true)?.reason).toBe('Supervised');
    expect(wait(cluster('b', { annotations }), [cluster('a')], true)).toBeUndefined();
  });
});
