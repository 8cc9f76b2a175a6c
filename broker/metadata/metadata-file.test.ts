import { expect, test } from 'vitest';
import { kvTable } from '../../protocol/bodies/mod.ts';
import { readText, replaceFile } from '../../runtime/mod.ts';
import { Simulation } from '../../simulation/mod.ts';
import { MetadataFile } from './metadata-file.ts';

const PATH = '/data/config/table.json';
const table = (value: string) => ({ table: new Map([['value', value]]) });

function saved() {
  const host = new Simulation(1).host('broker');
  const runtime = host.boot();
  const file = new MetadataFile(runtime, PATH, kvTable);
  file.saveNow(table('one'));
  const load = () => new MetadataFile(runtime, PATH, kvTable).load();
  return { host, disk: runtime.disk, file, load, at: host.readFile(PATH).indexOf('one') };
}

test('no changed bit of a file changes its table', () => {
  const { host, load } = saved();
  for (let bit = 0; bit < 8 * host.readFile(PATH).length; bit++) {
    host.flipBit(PATH, bit >> 3, bit % 8);
    expect(load(), String(host.readFile(PATH))).toEqual(table('one'));
    host.flipBit(PATH, bit >> 3, bit % 8);
  }
});

test('the spare copy is checked too, and is not replaced with a damaged file at a stop', () => {
  const { at, file, host, load } = saved();
  file.saveNow(table('two'));
  file.copyToSpare();
  file.saveNow(table('six'));
  host.flipBit(PATH, at);
  file.copyToSpare();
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
