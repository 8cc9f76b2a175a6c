import { describe, expect, test } from 'vitest';
import type { Condition } from '../../../manifest/mod.ts';
import { type Context, type KubeClient, KubeError } from '../../kube/mod.ts';
import { unseenCondition } from './conditions.ts';
import { isTerminating } from './deletion.ts';
import { examplePod, NOW_MS } from './fixtures/facts.ts';
import { creationProblem, findCreationFailure, findEviction, withWarning } from './pod-events.ts';
import type { PodFacts } from './pod-facts.ts';
import { outcomeOf } from './reconciler.ts';
import type { SetFacts } from './stateful-set-facts.ts';

const set: SetFacts = {
  name: 'it-0',
  uid: 'u1',
  replicas: 1,
  updateRevision: 'r1',
  hasUntriedChange: false,
  claimTemplates: [],
  createdAtMs: 0,
  isDeleting: false,
};

const forbidden = (message: string): KubeError =>
  new KubeError(message, { status: 403, reason: 'Forbidden' });

const condition = (type: string, status: 'True' | 'False', reason = 'Any'): Condition =>
  ({ type, status, reason, message: '', lastTransitionTime: '2026-01-01T00:00:00Z' }) as Condition;

describe('an object is reconciled again', () => {
  test.each([
    [
      'soon, while anything is under way',
      [condition('Ready', 'True'), condition('Reconciling', 'True')],
      5000,
    ],
    ['soon, while it is not ready', [condition('Ready', 'False')], 5000],
    ['in its own time, when it is as it should be', [condition('Ready', 'True')], undefined],
    [
      'in its own time, when it is suspended',
      [condition('Ready', 'False', 'Suspended')],
      undefined,
    ],
  ])('%s', (_when, conditions, expected) => {
    expect(outcomeOf({ conditions }).requeueAfterMs).toBe(expected);
  });
});

describe('a generation is not reported as done', () => {
  test('while Kubernetes has not processed the newest template, or settings were just sent', () => {
    expect(unseenCondition([], [set, undefined])).toBeUndefined();
    expect(unseenCondition([], [{ ...set, updateRevision: undefined }])?.message).toContain('it-0');
    expect(unseenCondition(['it-0-0 was told'], [set])).toMatchObject({
      type: 'Reconciling',
      message: 'it-0-0 was told',
    });
  });
});

describe('why a pod cannot be created', () => {
  const events = (...told: readonly (readonly [string, string, number])[]) => ({
    client: {
      list: () =>
        Promise.resolve(
          told.map(([reason, note, second]) => ({
            reason,
            note,
            regarding: { uid: 'u1' },
            eventTime: `2026-01-01T00:00:0${second}Z`,
          })),
        ),
    } as unknown as KubeClient,
  });

  test('is the newest event, and nothing once the pod was created', async () => {
    const failed = ['FailedCreate', 'exceeded quota: small', 1] as const;
    expect(await findCreationFailure(events(failed), 'shop', set)).toBe('exceeded quota: small');
    const made = ['SuccessfulCreate', 'made', 2] as const;
    expect(await findCreationFailure(events(failed, made), 'shop', set)).toBeUndefined();
  });

  test('is unknown without permission to read events', async () => {
    const client = { list: () => Promise.reject(forbidden('no')) } as unknown as KubeClient;
    expect(await findCreationFailure({ client }, 'shop', set)).toBeUndefined();
  });

  test.each([
    ['exceeded quota: small', 'QuotaExceeded'],
    ['pods "it-0-0" is forbidden: violates PodSecurity "restricted"', 'InvalidPodOptions'],
    ['pods "it-0-0" is forbidden: maximum memory usage per Container is 1Mi', 'PodRefused'],
    ['admission webhook "policy.example" denied the request: no', 'PodRefused'],
    ['pods "it-0-0" is forbidden: namespace shop, because it is being terminated', undefined],
    ['etcd is slow today', undefined],
  ])('"%s" is %s', (failure, reason) => {
    expect(creationProblem(failure)?.reason).toBe(reason);
  });
});

describe('a pod that is slow to start', () => {
  const warned = (reason: string) => ({
    client: {
      list: () =>
        Promise.resolve([{ reason, note: 'no secret "keys"', regarding: { uid: 'u' } }] as never),
    } as unknown as KubeClient,
    clock: { wallMs: () => NOW_MS },
  });
  const starting = (facts: Partial<PodFacts> = {}): PodFacts =>
    examplePod('it-0', { uid: 'u', isReady: false, ...facts });
  const withWarningOf = async (reason: string, pod: PodFacts): Promise<string | undefined> =>
    (await withWarning(warned(reason) as unknown as Context, 'shop', pod)).trouble?.message;

  test('has the warning of its node as its trouble, beside that of an image', async () => {
    expect(await withWarningOf('FailedMount', starting())).toBe('no secret "keys"');
    expect(await withWarningOf('Pulled', starting())).toBeUndefined();
    const trouble = { reason: 'ImagePull', message: 'unauthorized' } as const;
    expect(await withWarningOf('FailedToRetrieveImagePullSecret', starting({ trouble }))).toBe(
      'unauthorized; no secret "keys"',
    );
  });

  test('has no old warning once it serves, and none is looked for in its first seconds', async () => {
    expect(await withWarningOf('FailedMount', starting({ isReady: true }))).toBeUndefined();
    const young = starting({ readinessSinceMs: NOW_MS - 1000 });
    expect(await withWarningOf('FailedMount', young)).toBeUndefined();
  });
});

describe('a deleted pod', () => {
  const said = (reason: string, uid = 'u') => ({
    client: {
      list: () => Promise.resolve([{ reason, note: 'low on disk', regarding: { uid } }] as never),
    } as unknown as KubeClient,
  });

  test('was evicted if an event of its node names the uid of this pod', async () => {
    expect(await findEviction(said('Evicted'), 'shop', 'u')).toBe('low on disk');
    expect(await findEviction(said('Killing'), 'shop', 'u')).toBeUndefined();
    expect(await findEviction(said('Evicted', 'another'), 'shop', 'u')).toBeUndefined();
  });
});

describe('a namespace', () => {
  const client = (
    find: () => Promise<unknown>,
    apply = (): Promise<unknown> => Promise.resolve({}),
  ) => ({
    client: { find, apply } as unknown as KubeClient,
  });

  test('is being deleted when its status says so', async () => {
    const metadata = { name: 'shop', deletionTimestamp: '2026-01-01T00:00:00Z' };
    expect(
      await isTerminating(
        'shop',
        client(() => Promise.resolve({ metadata })),
      ),
    ).toBe(true);
    expect(
      await isTerminating(
        'shop',
        client(() => Promise.resolve({ metadata: {} })),
      ),
    ).toBe(false);
  });

  test('that may not be read is tested with a dry run of a new object', async () => {
    const hidden = (): Promise<never> => Promise.reject(forbidden('no'));
    expect(await isTerminating('shop', client(hidden))).toBe(false);
    const gone = (): Promise<never> => Promise.reject(forbidden('it is being terminated'));
    expect(await isTerminating('shop', client(hidden, gone))).toBe(true);
  });
});
