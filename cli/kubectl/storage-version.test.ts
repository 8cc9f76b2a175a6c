import { expect, test } from 'vitest';
import { CommandError } from '../../runtime/command/mod.ts';
import { FakeKubectl } from '../../test/fakes/kubectl.ts';
import { setStorageVersion } from './storage-version.ts';

const TOPICS = 'topics.v1.gantrymq.io';

function kubernetes(versions = ['v1alpha1', 'v1']): FakeKubectl {
  const kubectl = new FakeKubectl(
    [1, 1, 2].map((managers, index) => ({
      kind: 'Topic',
      metadata: { name: `t${index}`, namespace: 'mq', managedFields: Array(managers).fill({}) },
    })),
  );
  const crd = (group: string) => ({
    metadata: { name: `topics.${group}`, managedFields: [{ manager: 'gantry-storage-version' }] },
    spec: { group, names: { plural: 'topics' }, versions: versions.map((name) => ({ name })) },
  });
  kubectl.answers.set('get crd', JSON.stringify({ items: [crd('gantrymq.io'), crd('other.io')] }));
  kubectl.answers.set('patch crd', JSON.stringify(crd('gantrymq.io')));
  return kubectl;
}

const store = (kubectl: FakeKubectl) => setStorageVersion(kubectl, 'v1', () => undefined, 0);

test('our CRDs change first, then the objects in batches, and the stored versions last', async () => {
  const kubectl = kubernetes();
  await store(kubectl);
  expect(kubectl.changes).toEqual(
    [
      /^patch crd topics\.gantrymq\.io .*versions\/1\/storage","value":true/,
      /^patch crd topics\.gantrymq\.io .*"remove","path":"\/metadata\/managedFields\/0"/,
      /^patch topics\.v1\.gantrymq\.io t0 t1 --namespace=mq .*0\/apiVersion/,
      /^patch topics\.v1\.gantrymq\.io t2 --namespace=mq .*1\/apiVersion/,
      /^patch crd topics\.gantrymq\.io --subresource=status .*"value":\["v1"\]/,
    ].map((call) => expect.stringMatching(call)),
  );
});

test('a CRD keeps its stored versions if an object cannot be rewritten', async () => {
  const kubectl = kubernetes();
  kubectl.answers.set(`patch ${TOPICS}`, new CommandError('Rejected', 'denied by a policy'));
  await expect(store(kubectl)).rejects.toThrow('denied by a policy');
  expect(kubectl.changes.filter((call) => call.includes(TOPICS))).toHaveLength(5);
  expect(kubectl.changes.join()).not.toContain('storedVersions');
});

test('nothing changes if the CRDs lack the version', async () => {
  const kubectl = kubernetes(['v1alpha1']);
  await expect(store(kubectl)).rejects.toThrow('upgrade them first');
  expect(kubectl.changes).toEqual([]);
});
