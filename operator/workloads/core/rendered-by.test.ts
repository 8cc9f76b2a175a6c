import { expect, test } from 'vitest';
import type { KubeObject } from '../../kube/mod.ts';
import { keepsPods, renderedNote, renderingOf } from './rendered-by.ts';

const ownerReferences = [{ kind: 'RocketMQCluster', controller: true }];
const made = { metadata: { generation: 1, ownerReferences } } as unknown as KubeObject & {
  status: object;
};
const status = { renderedBy: renderedNote(made, renderingOf(made, '1.0.0', ['a']), 0) };

const keeps = (metadata: object, operator = '1.1.0', referred = ['a']): boolean => {
  const component = { ...made, metadata: { ...made.metadata, ...metadata }, status };
  return keepsPods(component, renderingOf(component, operator, referred));
};

test('pods are kept from a new operator until it gives the turn', () => {
  expect(keeps({})).toBe(true);
  expect(keeps({ annotations: { 'gantrymq.io/turn': '1.0.0' } })).toBe(true);
  expect(keeps({ annotations: { 'gantrymq.io/turn': '1.1.0' } })).toBe(false);
  expect(keeps({}, '1.0.0')).toBe(false);
});

test('a change by a person does not wait', () => {
  expect(keeps({ generation: 2 })).toBe(false);
  expect(keeps({ annotations: { 'gantrymq.io/restarted-at': 'now' } })).toBe(false);
  expect(keeps({}, '1.1.0', ['a', 'b'])).toBe(false);
});

test('a component without a cluster does not wait for a turn that nobody gives', () => {
  expect(keeps({ ownerReferences: [] })).toBe(false);
});

test('the note keeps its time while the operator is the same', () => {
  const noteOf = (operator: string) =>
    renderedNote({ ...made, status }, renderingOf(made, operator), 60_000);
  expect(noteOf('1.0.0').since).toBe('1970-01-01T00:00:00Z');
  expect(noteOf('1.1.0').since).toBe('1970-01-01T00:01:00Z');
});
