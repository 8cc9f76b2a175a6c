import { expect, test } from 'vitest';
import { labelsOf, MANAGED_BY } from '../../../manifest/mod.ts';
import {
  collectionPath,
  MANAGED_BY_LABEL,
  objectPath,
  type Resource,
  resourceOf,
  resources,
} from './resources.ts';

const all = Object.values<Resource>(resources);

test('watched kinds may be listed and watched, cluster-wide kinds may only be read', () => {
  for (const { plural, watched, verbs, scope } of all) {
    const mayWatch = verbs.includes('list') && verbs.includes('watch');
    expect(mayWatch, plural).toBe(watched !== 'no');
    const isOnlyRead = verbs.every((verb) => verb === 'get' || verb === 'list');
    expect(scope === 'Namespaced' || isOnlyRead, plural).toBe(true);
  }
});

test('each kind is one row', () => {
  for (const resource of all) {
    const { apiVersion, kind } = resource;
    expect(resourceOf({ apiVersion, kind })).toBe(resource);
  }
  const unknown = { apiVersion: 'v1', kind: 'Endpoints', metadata: { name: 'x' } };
  expect(() => resourceOf(unknown)).toThrow('v1 Endpoints in the table of resources');
});

test('paths are those of the API, for the core group and the others', () => {
  const { pods, topics, nodes } = resources;
  expect(collectionPath(pods)).toBe('/api/v1/pods');
  expect(collectionPath(topics, 'a')).toBe('/apis/gantrymq.io/v1alpha1/namespaces/a/topics');
  expect(objectPath(nodes, { name: 'n' })).toBe('/api/v1/nodes/n');
  expect(objectPath(topics, { namespace: 'a', name: 'b' }, 'status')).toBe(
    '/apis/gantrymq.io/v1alpha1/namespaces/a/topics/b/status',
  );
});

test('all rendered objects have the label by which they are watched', () => {
  const metadata = { name: 'a', namespace: 'b', labels: {}, annotations: {} };
  const labels = labelsOf({ component: 'nameserver', metadata, version: '1' });
  expect(labels[MANAGED_BY_LABEL]).toBe(MANAGED_BY);
});
