/**
 * The disk of a test's broker. It never syncs: written data survives a killed process anyway, and a
 * busy disk can take seconds. It always reports room, so that tests run on a nearly full disk too.
 */
import type { Disk, OpenFile, ReadDone } from '../../runtime/mod.ts';

const ROOM = { totalBytes: 100 * 2 ** 30, freeBytes: 100 * 2 ** 30 };

export interface QuickDisk extends Disk {
  /** Whether reads or syncs are under way, whose end may let the broker go on. */
  isBusy(): boolean;
}

export function quickDisk(real: Disk): QuickDisk {
  let running = 0;
  const counted = <Values extends unknown[]>(done: (...values: Values) => void) => {
    running++;
    return (...values: Values): void => {
      running--;
      done(...values);
    };
  };
  const soon = (done: () => void): void => void setImmediate(counted(done));
  const quickFile = (file: OpenFile): OpenFile => {
    const readLater = file.readLater.bind(file);
    const read = (into: Buffer, position: number, done: ReadDone): void =>
      readLater(into, position, counted(done));
    const syncs = { sync: soon, syncNow: () => undefined };
    return Object.assign(file, syncs, { readLater: read, readDirect: read });
  };
  return {
    ...real,
    isBusy: () => running > 0,
    open: (...values) => quickFile(real.open(...values)),
    syncFolder: () => undefined,
    syncFolderLater: (_folder, done) => soon(done),
    space: () => ROOM,
    openBackground(folder) {
      const background = real.openBackground(folder);
      return {
        write: (writes, done) => background.write(writes, done),
        load: (ranges, done) => background.load(ranges, counted(done)),
        sync: (_unsynced, done) => soon(done),
        close: () => background.close(),
      };
    },
  };
}
