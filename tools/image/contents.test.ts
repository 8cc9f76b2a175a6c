import { expect, test } from 'vitest';
import { packageEntries } from './contents.ts';

test('a package of native code alone comes along: what loads it fails without', () => {
  const paths = packageEntries().map(({ path }) => path);
  expect(paths).toContain('app/node_modules/@node-rs/crc32/index.js');
  expect(paths).toContainEqual(expect.stringMatching(/crc32[\w-]*\/crc32\.[\w-]+\.node$/));
  expect(paths).toContain('app/node_modules/koffi/index.cjs');
  expect(paths).toContainEqual(expect.stringMatching(/@koromix\/.*\/koffi\.node$/));
});

test('bundled libraries and packages of types stay away', () => {
  const paths = packageEntries().map(({ path }) => path);
  expect(paths.filter((path) => path.includes('/musl_'))).toEqual([]);
  const native = /^app\/node_modules\/(?:@node-rs\/crc32|koffi\/|@koromix\/koffi-)/;
  expect(paths.filter((path) => !native.test(path))).toEqual([]);
});
