import { expect, test } from 'vitest';
import { type Resource, resources } from '../../operator/kube/mod.ts';
import { type Rule, roleRules } from './rules.ts';

const table = Object.values<Resource>(resources);
const rules = roleRules(table);
const everything = [...rules.own, ...rules.watched, ...rules.cluster];

const grants = (list: readonly Rule[]) =>
  list.flatMap(({ apiGroups, resources: names, verbs }) =>
    apiGroups.flatMap((group) =>
      names.flatMap((name) => verbs.map((verb) => `${verb} ${group}/${name}`)),
    ),
  );

test('exactly what the table says is granted, and reading the leases of other operators', () => {
  const wanted = table.flatMap(({ apiVersion, plural, verbs, subresources }) => {
    const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : '';
    const parts: readonly string[] = subresources;
    return [
      ...verbs.map((verb) => `${verb} ${group}/${plural}`),
      ...(parts.includes('status')
        ? [`get ${group}/${plural}/status`, `patch ${group}/${plural}/status`]
        : []),
      ...(parts.includes('finalizers') ? [`update ${group}/${plural}/finalizers`] : []),
    ];
  });
  const ofOthers = 'get coordination.k8s.io/leases';
  expect(grants(everything).toSorted()).toEqual([...wanted, ofOthers].toSorted());
});

test('nothing of the whole cluster is needed to watch a namespace, and nothing is granted by *', () => {
  const ofTheCluster = table.filter(({ scope }) => scope === 'Cluster').map(({ plural }) => plural);
  const watched = rules.watched.flatMap(({ resources: names }) => names);
  expect(watched.filter((name) => ofTheCluster.includes(name))).toEqual([]);
  expect(JSON.stringify(everything)).not.toContain('*');
});

test('nothing lets the operator change Roles, run commands in pods or delete Secrets', () => {
  const names = everything.flatMap(({ resources: list }) => list);
  const ofSecrets = everything.filter(({ resources: list }) => list.includes('secrets'));
  expect(ofSecrets.flatMap(({ verbs }) => verbs)).not.toContain('delete');
  expect(names.filter((name) => /role|pods\/exec/.test(name))).toEqual([]);
});
