import { expect, test } from 'vitest';
import { kvTable } from '../../../protocol/bodies/mod.ts';
import { readText, replaceFile } from '../../../runtime/mod.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { MetadataFile } from './metadata-file.ts';
import { TableFile } from './table-file.ts';

const PATH = '/data/config/table.json';
const table = (value: string) => ({ table: new Map([['value', value]]) });

function saved() {
  const host = new Simulation(1).host('broker');
  const runtime = host.boot();
  const file = new MetadataFile(runtime, PATH, kvTable);
  file.saveNow(table('one'));
  const load = () => new MetadataFile(runtime, PATH, kvTable).load();
  return { host, runtime, disk: runtime.disk, file, load, at: host.readFile(PATH).indexOf('one') };
}

const origins: Record<string, (text: string) => string> = {
  copied: (text) => text,
  formatted: (text) => `${JSON.stringify(JSON.parse(text), undefined, 2)}\r\n`,
  sorted: (text) => JSON.stringify(JSON.parse(text), ['gantryChecksum', 'table', 'value']),
  'written by hand': () => "{'table':{'value':'one'} ,\n}\n",
};

test.each(Object.entries(origins))(
  'after a start, no bit changes a file that was %s',
  (_, edit) => {
    const { disk, host, load } = saved();
    replaceFile(disk, PATH, edit(readText(disk, PATH)).replace('one', 'two'));
    load();
    const [bytes, timeMs] = [host.readFile(PATH), disk.modifiedMs(PATH)];
    for (let bit = 0; bit < 8 * bytes.length; bit++) {
      replaceFile(disk, PATH, bytes, timeMs);
      host.flipBit(PATH, bit >> 3, bit % 8);
      expect(load(), `bit ${bit}`).toEqual(table('two'));
    }
  },
);

test('a start changes only the checksum of a file', () => {
  const { disk, load } = saved();
  replaceFile(disk, PATH, '{ "unknown": 1,\n "gantryChecksum": "1-2-3"\n}\n');
  load();
  expect(readText(disk, PATH)).toMatch(/^\{ "unknown": 1,"gantryChecksum":"15-[\d-]+"\}$/);
});

test.each([true, false])('a full disk only delays the checksums; copied: %s', (isCopied) => {
  const { at, disk, host, load, runtime } = saved();
  if (isCopied) replaceFile(disk, PATH, host.readFile(PATH));
  const content = { isUnsaved: false, load: () => undefined, toBody: () => table('one') };
  const file = new TableFile(content, new MetadataFile(runtime, PATH, kvTable), runtime.log);
  host.diskFaults.full = true;
  file.load();
  expect(file.isUnsaved).toBe(isCopied);
  host.diskFaults.full = false;
  file.saveNow();
  for (const path of [PATH, `${PATH}.bak`]) host.flipBit(path, at);
  expect(load).toThrow('checksum');
});

test('a stop renews the fallback copy that a crash has left behind', () => {
  const { at, file, host, load, runtime } = saved();
  file.saveNow(table('two'));
  const next = new MetadataFile(runtime, PATH, kvTable);
  next.load();
  next.copyToFallback();
  host.flipBit(PATH, at);
  expect(load()).toEqual(table('two'));
});

test('with times in whole seconds, damage differs from an edit in the second of the save', () => {
  const { disk, load, runtime } = saved();
  const [text, savedMs] = [readText(disk, PATH).replace('one', 'two'), disk.modifiedMs(PATH)];
  const loaded = [savedMs, runtime.clock.wallMs()].map((timeMs) => {
    replaceFile(disk, PATH, text, timeMs - (timeMs % 1000));
    return load();
  });
  expect(loaded).toEqual([table('one'), table('two')]);
});

test('the fallback copy is checked too, and is not replaced with a damaged file at a stop', () => {
  const { at, file, host, load } = saved();
  file.saveNow(table('two'));
  file.copyToFallback();
  file.saveNow(table('six'));
  host.flipBit(PATH, at);
  file.copyToFallback();
  expect(load()).toEqual(table('two'));
  host.flipBit(`${PATH}.bak`, at);
  expect(load).toThrow('checksum');
});

test.each([
  ['time', 'two'],
  ['size', 'three'],
])('a file with another %s was edited', (what, value) => {
  const { disk, load } = saved();
  const timeMs = what === 'time' ? undefined : disk.modifiedMs(PATH);
  replaceFile(disk, PATH, readText(disk, PATH).replace('one', value), timeMs);
  expect(load()).toEqual(table(value));
});
