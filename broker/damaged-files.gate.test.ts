/**
 * Tests the table in docs/internals/store.md: every kind of file in a store with every kind of
 * damage.
 */
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { RECORD } from '../protocol/mod.ts';
import { StoreError } from '../store/mod.ts';
import { level } from '../test/levels/level.ts';
import { filledStore, findingsOf, type StoreFiles } from '../test/stores/damaged-broker.ts';

const GARBAGE = Buffer.from(Array.from({ length: 2048 }, (_, at) => (at * 7919) >> 3));

const damages = {
  missing: () => undefined,
  empty: () => Buffer.alloc(0),
  cut: (bytes: Buffer) => bytes.subarray(0, bytes.length >> 1),
  zeroed: (bytes: Buffer) => Buffer.alloc(bytes.length),
  garbage: (bytes: Buffer) => Buffer.alloc(bytes.length, GARBAGE),
} satisfies Record<string, (bytes: Buffer) => Buffer | undefined>;
type Damage = keyof typeof damages;

/** Rows of the table: the file, and the outcome of each damage. */
const rows = readFileSync(new URL('../docs/internals/store.md', import.meta.url), 'utf8')
  .split('## Damaged files')[1]
  ?.split('\n')
  .filter((line) => line.startsWith('| `'))
  .map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  ) as string[][];

/** The path of a row's file: `commitlog/` with "first", "middle", "last" or "preallocated". */
function findPath(files: StoreFiles, row: string): string | undefined {
  const [, name = '', which = 'first'] = /^`([^`]+)`(?:, (.+))?$/.exec(row) ?? [];
  const paths = [...files.keys()].filter((path) => path.startsWith(name)).sort();
  const hasData = (path: string): boolean => {
    const bytes = files.get(path) as Buffer;
    return !bytes.equals(damages.zeroed(bytes));
  };
  const filled = paths.filter(hasData);
  return {
    first: filled[0] ?? paths[0],
    middle: filled[1],
    last: filled.at(-1),
    preallocated: paths.find((path) => !hasData(path)),
  }[which];
}

function damaged(files: StoreFiles, path: string, damage: (bytes: Buffer) => Buffer | undefined) {
  const bytes = damage(files.get(path) as Buffer);
  const others = [...files].filter(([name]) => name !== path);
  return new Map(bytes === undefined ? others : [...others, [path, bytes]]);
}

/** The outcome, as a word of the table. */
async function outcomeOf(files: StoreFiles, path: string): Promise<string> {
  try {
    const { lost, wrong, said } = await findingsOf(files);
    if (wrong.length > 0) return `wrong: ${wrong.join(', ')}`;
    if (lost.length === 0) return said.length > 0 ? 'rebuilt' : 'no harm';
    return /lost.*commitlog/.test(said.join('\n')) ? 'lost' : 'lost silently';
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    // The message must name the file, or the folder of a missing one, and a remedy.
    const isNamed = error.message.includes(path.slice(0, path.lastIndexOf('/') + 1));
    const hasRemedy = /backup|remove/.test(error.message);
    return isNamed && hasRemedy ? 'refused' : `refused unclearly: ${error.message}`;
  }
}

const stopped = await filledStore(true);
const killed = await filledStore(false);

test('there is a file for each row', () => {
  expect(rows.length).toBeGreaterThan(20);
  // The file `abort` exists only while a broker runs.
  const names = rows.map(([name]) => name as string);
  expect(names.filter((row) => findPath(stopped, row) === undefined)).toEqual(['`abort`']);
  expect(names.filter((row) => findPath(killed, row) === undefined)).toEqual([]);
});

const stores = [
  ['stopped', stopped],
  ['killed', killed],
] as const;
/** The quick level tries a sample of the rows, on the store that needs recovery. */
const triedStores = level === 'quick' ? stores.slice(-1) : stores;
const triedRows = rows.filter((_, index) => level !== 'quick' || index % 3 === 0);

describe.each(triedStores)('after the broker was %s, damage to', (_how, files) => {
  const present = triedRows.filter(([row]) => findPath(files, row as string) !== undefined);
  test.each(present)('%s', async (row, ...expected) => {
    const path = findPath(files, row as string) as string;
    const outcomes: string[] = [];
    for (const damage of Object.keys(damages) as Damage[]) {
      outcomes.push(await outcomeOf(damaged(files, path, damages[damage]), path));
    }
    expect(outcomes).toEqual(expected);
  });

  test.each([0, 1, 2, 3, 6])('the queue id of message %i is reported', async (message) => {
    const path = `commitlog/${'0'.repeat(20)}`;
    const flipped = damaged(files, path, (bytes) => {
      let start = 0;
      for (let count = 0; count < message; count++) start += bytes.readInt32BE(start);
      const copy = Buffer.from(bytes);
      copy.writeInt32BE(7, start + RECORD.queueId);
      return copy;
    });
    expect(await outcomeOf(flipped, path)).toBe('lost');
  });

  test('a damaged byte in log, queues or checkpoint never loses messages silently', async () => {
    const paths = [...files.keys()].filter((path) => !/^(?:config|index)|json$/.test(path));
    await fc.assert(
      fc.property(
        fc.constantFrom(...paths),
        fc.double({ min: 0, max: 0.999, noNaN: true }),
        fc.integer({ min: 1, max: 255 }),
        async (path, share, change) => {
          const flipped = damaged(files, path, (bytes) => {
            const copy = Buffer.from(bytes);
            const at = Math.floor(share * bytes.length);
            copy[at] = (copy[at] as number) ^ change;
            return copy;
          });
          expect(await outcomeOf(flipped, path)).toMatch(/^(?:refused|lost|rebuilt|no harm)$/);
        },
      ),
      { numRuns: 25, seed: 1 },
    );
  });
});
