import { expect, test } from 'vitest';
import { MetricsRegistry } from '../../../runtime/metrics/mod.ts';
import { AssertionError } from '../../../runtime/mod.ts';
import { silentLog } from '../../../test/fakes/silent-log.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import type { ClusterAccess } from '../../admin/mod.ts';
import { operatorMeter } from '../../metrics.ts';
import { ApiServer } from '../api/api-server.ts';
import { ForbiddenReads } from '../api/client.ts';
import { platformOf } from '../api/platform.ts';
import { WriteExpectations } from '../cache/expectations.ts';
import { ALL, Store } from '../cache/store.ts';
import { KubeError } from '../errors.ts';
import { resources } from '../objects/resources.ts';
import type { Reconciler } from './reconciler.ts';
import { itemOf, KindWorkers } from './workers.ts';

const { topics } = resources;
const key = { namespace: 'ns', name: 'a' };
const topic = {
  apiVersion: topics.apiVersion,
  kind: topics.kind,
  metadata: { ...key, uid: 'u', resourceVersion: '1', creationTimestamp: '' },
};
const refused = new KubeError('no', { status: 403, reason: 'Forbidden' });

/**
 * Reconciles one Topic once with `reconcile`; the API server answers every request with `answer`.
 */
const attempt = (reconcile: () => never, answer: () => Promise<never>) =>
  simulated(1, async ({ clock, random }) => {
    const server = new ApiServer(
      { clock, random },
      {
        send: answer,
        stream: answer,
        close: () => undefined,
      },
    );
    const store = new Store([ALL]);
    store.replace(ALL, [topic], '1');
    const reconciler: Reconciler = { name: 'topic', resource: topics, owns: [], reconcile };
    const workers = new KindWorkers(reconciler, {
      clock,
      random,
      log: silentLog,
      server,
      caches: { of: () => store as never },
      expectations: new WriteExpectations(() => undefined),
      forbiddenReads: new ForbiddenReads(clock),
      platform: platformOf(server),
      events: { record: () => undefined },
      access: {} as ClusterAccess,
      meter: operatorMeter(new MetricsRegistry()),
      version: '0.0.0',
      selector: () => true,
      ownership: undefined,
      requireLeading: () => undefined,
      signal: new AbortController().signal,
    });
    workers.queue.add(itemOf(key));
    const end = clock.after(50, () => void workers.queue.shutDown());
    try {
      await workers.run(1);
    } finally {
      end.cancel();
    }
    return workers.queue.failuresOf(itemOf(key));
  });

const unasked = () => Promise.reject(new AssertionError('Expected no request'));

test.each([
  ['a member of nothing', () => (undefined as unknown as { uid: never }).uid],
  ['a time that is none', () => new Date(Number.NaN).toISOString() as never],
  [
    'an assertion',
    () => {
      throw new AssertionError('Expected a page');
    },
  ],
])('a bug ends all work, and the error names the object: %s', async (_what, bug) => {
  const error = await attempt(bug, unasked).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(AssertionError);
  expect(String(error)).toContain('Cannot reconcile Topic "ns/a", a bug: ');
  expect((error as Error).cause).toBeInstanceOf(Error);
});

test('a failure outside the program is retried', async () => {
  const refuse = (): never => {
    throw refused;
  };
  expect(await attempt(refuse, unasked)).toBe(1);
});
