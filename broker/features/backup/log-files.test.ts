import { expect, test } from 'vitest';
import { STORE, sendHeader, withBroker } from '../../../test/fakes/broker-world.ts';
import { linkOf, NO_LINK, offsetName, type Part } from './catalog.ts';
import { LogFiles } from './log-files.ts';

const FILE_BYTES = 65_536;
const SETTINGS = [`mappedFileSizeCommitLog=${FILE_BYTES}`];
const folder = `${STORE}/commitlog`;

test.each([8, 5000, 25_000, 1_000_000])(
  'parts of up to %i bytes have whole records of one file, or one larger record',
  (partBytes) =>
    withBroker(SETTINGS, async ({ ask, broker: { store }, runtime }) => {
      for (let count = 0; count < 30; count++) {
        await ask('SEND_MESSAGE', sendHeader(), Buffer.alloc(1 + runtime.random.below(12_000)));
      }
      const onDamage = () => expect.unreachable();
      const files = new LogFiles({
        runtime,
        pathOf: (start) => store.rawLog.pathOf(start),
        fileBytes: FILE_BYTES,
        partBytes,
        onDamage,
      });
      let next: Pick<Part, 'start' | 'previous'> = { start: 0, previous: NO_LINK };
      while (next.start < store.writtenEnd) {
        const { part, bytes } = await files.readPart(next, store.writtenEnd);
        expect(store.rawLog.boundaryAt(part.end)).toBe(part.end);
        expect((part.start % FILE_BYTES) + bytes.length).toBeLessThanOrEqual(FILE_BYTES);
        expect(bytes.length).toBeLessThanOrEqual(Math.max(partBytes, bytes.readInt32BE(0)));
        const stored = { ...part, bytes: bytes.length, writtenMs: 0 };
        expect(await files.has(stored)).toBe(true);
        expect(await files.has({ ...stored, previous: 'another' })).toBe(false);
        next = { start: part.end, previous: linkOf(part) };
      }
      expect(next.start).toBe(store.writtenEnd);
    }),
);

test('a damaged record gets into no backup, and is reported to the store', () =>
  withBroker(SETTINGS, async ({ ask, broker: { store }, runtime }) => {
    await ask('SEND_MESSAGE', sendHeader(), Buffer.alloc(100));
    const second = store.writtenEnd;
    await ask('SEND_MESSAGE', sendHeader(), Buffer.alloc(1000));
    const file = runtime.disk.open(`${folder}/${offsetName(0)}`, 'existing');
    file.write(Buffer.from('damage'), second + 500);
    file.close();
    const damaged: number[] = [];
    const onDamage = (offset: number) => damaged.push(offset) > 0;
    const files = new LogFiles({
      runtime,
      pathOf: (start) => store.rawLog.pathOf(start),
      fileBytes: FILE_BYTES,
      onDamage,
    });
    await expect(files.readPart({ start: 0, previous: NO_LINK }, store.writtenEnd)).rejects.toThrow(
      `its record at ${second} is damaged`,
    );
    expect(damaged).toEqual([second]);
  }));

test('the files of a log may be in several folders', () => {
  const folders = [folder, `${STORE}/more`];
  const settings = [...SETTINGS, `storePathCommitLog=${folders.join(',')}`];
  return withBroker(settings, async ({ ask, broker: { store }, runtime }) => {
    for (let count = 0; count < 20; count++) {
      await ask('SEND_MESSAGE', sendHeader(), Buffer.alloc(10_000));
    }
    const onDamage = () => expect.unreachable();
    const pathOf = (start: number): string => store.rawLog.pathOf(start);
    const files = new LogFiles({ runtime, pathOf, fileBytes: FILE_BYTES, onDamage });
    for (const start of [0, FILE_BYTES, 2 * FILE_BYTES]) {
      const { part } = await files.readPart({ start, previous: NO_LINK }, store.writtenEnd);
      expect(part.end).toBe(start + FILE_BYTES);
    }
  });
});
