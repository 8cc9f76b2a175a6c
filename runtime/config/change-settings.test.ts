import { lstatSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { Scratch } from '../../test/processes/scratch.ts';
import { Simulation, simulated } from '../../test/simulation/mod.ts';
import { type Disk, DiskError, type Runtime, readBytes, readText } from '../mod.ts';
import { nodeRuntime } from '../node/mod.ts';
import { changeSettings } from './change-settings.ts';
import { loadConfig } from './load.ts';
import { integer, text } from './options.ts';

const schema = {
  role: 'broker',
  options: {
    listenPort: integer({ fallback: 10_911, min: 1, max: 65_535, doc: 'Port.' }),
    fileReservedTime: integer({ fallback: 72, min: 1, max: 99, live: true, doc: 'Hours.' }),
    deleteWhen: text({ fallback: '04', live: true, doc: 'Hour.' }),
  } as const,
  elsewhere: { ignored: [], refused: {} },
};
const host = { name: 'box', address: '127.0.0.1', homeFolder: '/home/mq', environment: {} };
const fresh = () => loadConfig(schema, { host }).config;
const FILE = '/etc/broker.conf';
const BEFORE = '# mine\nfileReservedTime=72\nlistenPort=10911\n';

function write(disk: Disk, bytes = Buffer.from(BEFORE)): void {
  disk.makeFolder('/etc');
  const file = disk.open(FILE, 'create');
  file.write(bytes, 0);
  file.close();
}

type Machine = Pick<Runtime, 'disk' | 'log'>;

const change = ({ disk, log }: Machine, config: ReturnType<typeof fresh>, changes: string) =>
  changeSettings(schema, config, changes, { disk, log, file: FILE, blackList: ['secret'] });

test('changes hold, and are in the file, whose other lines stay as they were', async () => {
  await simulated(1, ({ disk, log }) => {
    write(disk);
    const config = fresh();
    expect(change({ disk, log }, config, 'fileReservedTime=48\n')).toEqual({
      changed: ['fileReservedTime'],
      notes: [],
    });
    expect(config.fileReservedTime).toBe(48);
    expect(readText(disk, FILE)).toBe('# mine\nfileReservedTime=48\nlistenPort=10911\n');
    return Promise.resolve();
  });
});

describe('nothing changes, here or in the file,', () => {
  test.each([
    ['InternalError', 'deleteWhen=\\u1\n'],
    ['NoPermission', 'fileReservedTime=48\nsecret=1\n'],
    ['InvalidParameter', 'fileReservedTime=48\ndeleteWhn=05\n'],
    ['InvalidParameter', 'fileReservedTime=48\nlistenPort=1\n'],
  ])('when the changes are refused as %s', async (refused, changes) => {
    await simulated(1, ({ disk, log }) => {
      write(disk);
      const config = fresh();
      expect(change({ disk, log }, config, changes)).toMatchObject({ refused });
      expect(config).toEqual(fresh());
      expect(readText(disk, FILE)).toBe(BEFORE);
      return Promise.resolve();
    });
  });

  test('when they would destroy a comment in another encoding', () =>
    simulated(1, ({ disk, log }) => {
      const bytes = Buffer.from(`${BEFORE}# für\n`, 'latin1');
      write(disk, bytes);
      const config = fresh();
      expect(() => change({ disk, log }, config, 'fileReservedTime=48')).toThrow(':4: this is not');
      expect([config, readBytes(disk, FILE)]).toEqual([fresh(), bytes]);
      return Promise.resolve();
    }));

  test('when they would destroy a line that was added in another encoding', () =>
    simulated(1, ({ disk, log }) => {
      const start = Buffer.from(`\ufeff${BEFORE}`, 'utf16le');
      write(disk, Buffer.concat([start, Buffer.from('fileReservedTime=9\r\n')]));
      expect(() => change({ disk, log }, fresh(), 'deleteWhen=05')).toThrow(':4: this is not');
      return Promise.resolve();
    }));

  test('when the disk does not take them', async () => {
    const simulation = new Simulation(1);
    const machine = simulation.host('broker');
    const { disk, log } = machine.boot();
    write(disk);
    const config = fresh();
    machine.diskFaults.full = true;
    expect(() => change({ disk, log }, config, 'fileReservedTime=48')).toThrow(DiskError);
    expect(config).toEqual(fresh());
    expect(readText(disk, FILE)).toBe(BEFORE);
    await simulation.settle(Promise.resolve());
  });
});

test('a file that may not be written does not keep a change from holding until a restart', async () => {
  await simulated(1, ({ disk, log }) => {
    write(disk);
    const mounted: Disk = Object.create(disk, {
      open: {
        value: (path: string, mode: 'create' | 'existing') => {
          if (mode === 'existing') return disk.open(path, mode);
          throw new DiskError('NotPermitted', `Cannot open ${path}: the file system is read-only`);
        },
      },
      makeFolder: { value: (path: string) => disk.makeFolder(path) },
      exists: { value: (path: string) => disk.exists(path) },
    });
    const config = fresh();
    expect(change({ disk: mounted, log }, config, 'fileReservedTime=48')).toMatchObject({
      changed: ['fileReservedTime'],
      unkept: expect.stringContaining('read-only') as string,
    });
    expect(config.fileReservedTime).toBe(48);
    return Promise.resolve();
  });
});

test.each([
  ['an argument', { assignments: ['deleteWhen=05'], host }],
  ['a variable', { host: { ...host, environment: { GANTRY_BROKER_DELETE_WHEN: '05' } } }],
])('a change of an option from %s says that a restart undoes it', (_, sources) =>
  simulated(1, ({ disk, log }) => {
    write(disk);
    const { config, overridden } = loadConfig(schema, sources);
    const place = { disk, log, file: FILE, overridden, blackList: [] };
    expect(changeSettings(schema, config, 'fileReservedTime=48', place)).not.toHaveProperty(
      'unkept',
    );
    expect(changeSettings(schema, config, 'deleteWhen=06', place)).toMatchObject({
      unkept: expect.stringContaining('sets deleteWhen') as string,
    });
    return Promise.resolve();
  }),
);

test('a change goes into the file behind a symbolic link', () => {
  using folder = new Scratch();
  const [target, file] = [`${folder.path}/broker.conf`, `${folder.path}/link.conf`];
  writeFileSync(target, 'deleteWhen=04\n');
  symlinkSync(target, file);
  const place = { disk: nodeRuntime().disk, log: new Simulation(1).host('a').boot().log, file };
  changeSettings(schema, fresh(), 'deleteWhen=05', { ...place, blackList: [] });
  expect(lstatSync(file).isSymbolicLink()).toBe(true);
  expect(readFileSync(target, 'utf8')).toBe('deleteWhen=05\n');
});
