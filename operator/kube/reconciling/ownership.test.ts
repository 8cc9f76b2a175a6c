import { expect, test } from 'vitest';
import { annotations } from '../../../manifest/mod.ts';
import { BehindError, KubeError } from '../errors.ts';
import type { KubeObject } from '../objects/object.ts';
import { type Resource, resources } from '../objects/resources.ts';
import { Ownership, type Scope, scopeMark } from './ownership.ts';
import type { Context } from './reconciler.ts';

const { topics, leases } = resources;
const OPERATOR = annotations.operator.name;

/** A topic and the leases of two operators, both of which see the topic. */
class Cluster {
  nowMs = 0;
  readonly leases = new Map<string, KubeObject>();
  readonly reported: string[] = [];
  areLeasesHidden = false;
  isChanged = false;
  topic: KubeObject = {
    apiVersion: topics.apiVersion,
    kind: topics.kind,
    metadata: {
      namespace: 'shop',
      name: 'orders',
      labels: { team: 'a' },
      uid: 'u',
      resourceVersion: '1',
      creationTimestamp: '',
    },
  };

  operator(namespace: string, scope: Partial<Scope> = {}): Operator {
    const clock = { monotonicMs: () => this.nowMs };
    const key = { namespace, name: 'gantry-operator' };
    this.leases.set(namespace, {
      apiVersion: leases.apiVersion,
      kind: leases.kind,
      metadata: {
        ...key,
        uid: namespace,
        resourceVersion: '1',
        creationTimestamp: '',
        annotations: scopeMark({ namespaces: [], selector: '', ...scope }),
      },
      spec: { holderIdentity: 'pod' },
    });
    const ownership = new Ownership(clock, key);
    return {
      acts: async () => (await ownership.claim(topics, this.topic, this.parts)) !== undefined,
    };
  }

  renew(namespace: string): void {
    const lease = this.leases.get(namespace);
    if (lease === undefined) throw new Error(`No lease in ${namespace}`);
    const resourceVersion = String(Number(lease.metadata.resourceVersion) + 1);
    const metadata = { ...lease.metadata, resourceVersion };
    this.leases.set(namespace, { ...lease, metadata });
  }

  get owner(): string | undefined {
    return this.topic.metadata.annotations?.[OPERATOR];
  }

  set owner(owner: string) {
    const metadata = { ...this.topic.metadata, annotations: { [OPERATOR]: owner } };
    this.topic = { ...this.topic, metadata };
  }

  readonly parts = {
    log: { warn: () => undefined },
    events: {
      record: (_: KubeObject, { message }: { message: string }) => this.reported.push(message),
    },
    client: {
      find: (_: Resource, { namespace = '' }) => {
        if (!this.areLeasesHidden) return Promise.resolve(this.leases.get(namespace));
        return Promise.reject(new KubeError('no', { status: 403, reason: 'Forbidden' }));
      },
      patch: (_: Resource, __: unknown, patch: { metadata: { annotations: object } }) => {
        if (this.isChanged) {
          return Promise.reject(new KubeError('changed', { status: 409, reason: 'Conflict' }));
        }
        this.owner = (patch.metadata.annotations as Record<string, string>)[OPERATOR] ?? '';
        return Promise.resolve(this.topic);
      },
    },
  } as unknown as Context;
}

interface Operator {
  readonly acts: () => Promise<boolean>;
}

test('of two operators the first acts, and the other says once that it does not', async () => {
  const cluster = new Cluster();
  const [first, second] = [cluster.operator('one'), cluster.operator('two')];
  expect([await first.acts(), await second.acts()]).toEqual([true, false]);
  expect([await first.acts(), await second.acts()]).toEqual([true, false]);
  expect(cluster.owner).toBe('one/gantry-operator');
  expect(cluster.reported).toHaveLength(1);
  expect(cluster.reported[0]).toContain('belongs to the operator "one/gantry-operator"');
});

test('an operator takes over from one that is gone, and keeps what it took', async () => {
  const cluster = new Cluster();
  const [first, second] = [cluster.operator('one'), cluster.operator('two')];
  await first.acts();
  for (let minute = 0; minute < 10; minute++) {
    expect(await second.acts()).toBe(false);
    cluster.renew('one');
    cluster.nowMs += 60_000;
  }
  expect(await second.acts()).toBe(false);
  cluster.nowMs += 29_000;
  expect(await second.acts()).toBe(false);
  cluster.nowMs += 11_000;
  expect(await second.acts()).toBe(true);
  cluster.renew('one');
  expect([await first.acts(), await second.acts()]).toEqual([false, true]);
});

test('the restart of an operator does not lose its objects, and its end frees them', async () => {
  const cluster = new Cluster();
  const [first, second] = [cluster.operator('one'), cluster.operator('two')];
  await first.acts();
  cluster.renew('one');
  expect(await second.acts()).toBe(false);
  cluster.nowMs += 41_000;
  expect(await second.acts()).toBe(true);
  cluster.owner = 'one/gantry-operator';
  cluster.leases.delete('one');
  cluster.nowMs += 11_000;
  expect(await second.acts()).toBe(true);
});

test.each([
  ['a selector', { selector: 'team=b' }],
  ['namespaces', { namespaces: ['other'] }],
])('an object that is not among the %s of its operator is free', async (_, scope) => {
  const cluster = new Cluster();
  cluster.operator('one', scope);
  cluster.owner = 'one/gantry-operator';
  expect(await cluster.operator('two').acts()).toBe(true);
});

test('operators that may not read the lease of the other never take turns', async () => {
  const cluster = new Cluster();
  const [first, second] = [cluster.operator('one'), cluster.operator('two')];
  cluster.areLeasesHidden = true;
  expect([await first.acts(), await second.acts()]).toEqual([true, true]);
  for (let round = 0; round < 3; round++) {
    expect([await first.acts(), await second.acts()]).toEqual([false, true]);
  }
});

test('an owner that is no lease, or an object that has just changed, is no hindrance', async () => {
  const cluster = new Cluster();
  const operator = cluster.operator('one');
  cluster.owner = 'anybody';
  cluster.isChanged = true;
  await expect(operator.acts()).rejects.toThrow(BehindError);
  cluster.isChanged = false;
  expect(await operator.acts()).toBe(true);
});
