import { expect, test } from 'vitest';
import { replaceFile } from '../runtime/mod.ts';
import { simulated } from '../test/simulation/mod.ts';
import { requireStoreOfSample, requireUsualFile } from './missed-files.ts';

const [UNRELATED, DECIDED] = [new Set(['namesrvAddr']), new Set(['authenticationEnabled'])];

test('only a setting of authentication stands in for a missing file', () => {
  expect(() => requireUsualFile('rmq-proxy.json', undefined, UNRELATED, {})).toThrow('after -pc');
  expect(() => requireUsualFile('rmq-proxy.json', undefined, DECIDED, {})).not.toThrow();
  expect(() => requireUsualFile('rmq-proxy.json', '/found', UNRELATED, {})).not.toThrow();
});

test('the sample broker does not open a store that has users', () =>
  simulated(1, ({ disk }) => {
    for (const folder of ['/store', '/store/config']) disk.makeFolder(folder);
    expect(() => requireStoreOfSample(disk, '/store', UNRELATED)).not.toThrow();
    replaceFile(disk, '/store/config/gantry-users.json', '{}');
    expect(() => requireStoreOfSample(disk, '/store', UNRELATED)).toThrow('has users');
    expect(() => requireStoreOfSample(disk, '/store', DECIDED)).not.toThrow();
    return Promise.resolve();
  }));
