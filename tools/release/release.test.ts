import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { Scratch } from '../../test/processes/scratch.ts';
import { link, written } from '../image/contents.ts';
import { readArchive } from '../image/fixtures/read-archive.ts';
import { writeEntries } from '../image/stage.ts';
import { readLock } from '../shipped/packages.ts';
import { readTree } from '../tree.ts';
import { libraryEntries } from './debian.ts';
import { checksums, packagedBundle, packagedCharts } from './files.ts';
import { addOnsFor, requireArchitecture, requireIntegrity } from './image.ts';

test('a chart is packaged with its own files, in a folder of its name', () => {
  const paths = [
    'charts/a/Chart.yaml',
    'charts/a/templates/x.yaml',
    'charts/ab/Chart.yaml',
    'b.md',
  ];
  const charts = packagedCharts(paths.map((path) => ({ path, text: path })));
  expect([...charts.keys()]).toEqual(['a', 'ab']);
  const files = readArchive(gunzipSync(charts.get('a') ?? '')).filter(
    ({ type }) => type === 'File',
  );
  expect(files.map(({ path, bytes }) => [path, String(bytes)])).toEqual([
    ['a/Chart.yaml', 'charts/a/Chart.yaml'],
    ['a/templates/x.yaml', 'charts/a/templates/x.yaml'],
  ]);
});

test("the operator's chart and its bundle are packaged with every CRD", () => {
  const tree = readTree();
  const crds = tree.filter(({ path }) => path.startsWith('crds/'));
  expect(crds).toHaveLength(9);
  const packages = {
    'gantry-operator/files/crds/': packagedCharts(tree).get('gantry-operator') ?? '',
    'gantry-bundle/manifests/': packagedBundle(tree, '1.2.3'),
  };
  for (const [folder, archive] of Object.entries(packages)) {
    const files = new Map(readArchive(gunzipSync(archive)).map((file) => [file.path, file.bytes]));
    for (const { path, text } of crds) {
      expect(String(files.get(path.replace('crds/', folder)))).toBe(text);
    }
  }
});

test('checksums have the format of sha256sum, in the order of the names', () => {
  using scratch = new Scratch();
  writeFileSync(join(scratch.path, 'b'), '');
  writeFileSync(join(scratch.path, 'a'), 'abc');
  expect(checksums(scratch.path)).toBe(
    'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad  a\n' +
      'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855  b\n',
  );
});

test.each(['x64', 'arm64'])('the add-ons for %s are those for Linux with glibc', (cpu) => {
  const integrity = expect.stringMatching(/^sha512-/);
  expect(addOnsFor(cpu, readLock())).toMatchObject([
    { name: `@node-rs/crc32-linux-${cpu}-gnu`, integrity },
    { name: `@koromix/koffi-linux-${cpu}`, integrity },
  ]);
});

test('a missing add-on and a changed package are refused', () => {
  expect(() => addOnsFor('vax', readLock())).toThrow('no native code for linux-vax');
  expect(() => requireIntegrity('a@1', Buffer.from('x'), 'sha512-AA==')).toThrow('Cannot use a@1');
});

test('a program for another processor is refused', () => {
  const header = `\x7fELF${'\0'.repeat(14)}\x3e\0`;
  const layers = [[written('text', 'a')], [written('program', header)]];
  expect(() => requireArchitecture({ architecture: 'amd64', layers })).not.toThrow();
  expect(() => requireArchitecture({ architecture: 'arm64', layers })).toThrow(
    'Cannot pack program',
  );
});

test.each(['lib', 'usr/lib'])('libraries and the loader in %s are found by both paths', (lib) => {
  using scratch = new Scratch();
  writeEntries(scratch.path, [
    written(`${lib}/x86_64-linux-gnu/ld-linux-x86-64.so.2`, ''),
    link(`${lib}64/ld-linux-x86-64.so.2`, '../lib/x86_64-linux-gnu/ld-linux-x86-64.so.2'),
    written('usr/lib/x86_64-linux-gnu/libstdc++.so.6.0.30', ''),
    written('usr/lib/x86_64-linux-gnu/gconv/libJIS.so.1', ''),
    written('usr/share/doc/libc6/copyright', ''),
  ]);
  const shown = libraryEntries(scratch.path).map(({ path, content }) =>
    content.kind === 'link' ? `${path} -> ${content.target}` : path,
  );
  expect(shown.toSorted()).toEqual([
    'lib -> usr/lib',
    'lib64 -> usr/lib64',
    'usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2',
    'usr/lib/x86_64-linux-gnu/libstdc++.so.6.0.30',
    'usr/lib64/ld-linux-x86-64.so.2 -> ../lib/x86_64-linux-gnu/ld-linux-x86-64.so.2',
  ]);
});
