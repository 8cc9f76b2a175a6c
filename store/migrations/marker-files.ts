/**
 * Releases up to 0.2 kept each fact about a replica's log in a marker file `gantry-NAME`, and 0.3 still
 * wrote three of them. Today `gantry-replica` has these facts. A marker that is not empty overrides that
 * file, because it is never older.
 */
import { type Disk, readText } from '../../runtime/mod.ts';

const LACKS = ['lost', 'restored', 'tables'] as const;

/** The fields mean the same as in `gantry-replica`. A field with the value `undefined` clears a fact. */
interface MarkedFacts {
  readonly bootId?: string | undefined;
  readonly stoppedAt?: number | undefined;
  readonly lack?: (typeof LACKS)[number] | undefined;
  readonly exit?: { readonly epoch: number; readonly offset: number };
  readonly lone?: { readonly lastEpoch: number; readonly epoch: number; readonly end: number };
  readonly loss?: { readonly logEnd: number; readonly wallMs: number };
  readonly origin?: 'async' | 'sync';
  readonly promotedAt?: number | undefined;
  readonly acknowledgedEnd?: number | undefined;
}

type Parser = (words: readonly string[], numbers: readonly number[]) => MarkedFacts | false;

/** Later rows override earlier ones. */
const MARKERS: Readonly<Record<string, Parser>> = {
  loss: ([bootId, end, time]) => ({
    bootId,
    ...(time !== undefined && { loss: { logEnd: Number(end), wallMs: Number(time) } }),
  }),
  boot: ([word], [stoppedAt]) => {
    const lack = LACKS.find((one) => one === word);
    const isBootId = lack === undefined && word !== 'synced';
    return isBootId ? { lack, stoppedAt: undefined, bootId: word } : { lack, stoppedAt };
  },
  exit: (_, [epoch = 0, offset]) => offset !== undefined && { exit: { epoch, offset } },
  lone: (_, [lastEpoch = 0, epoch = 0, end]) =>
    end !== undefined && { lone: { lastEpoch, epoch, end } },
  origin: ([word], [promotedAt]) => ({
    origin: word === 'sync' ? 'sync' : 'async',
    promotedAt,
    acknowledgedEnd: undefined,
  }),
  acknowledged: (_, [acknowledgedEnd]) => ({ acknowledgedEnd }),
};

export function readMarkerFiles(disk: Disk, folder: string): MarkedFacts {
  const facts: MarkedFacts = {};
  for (const [name, parse] of Object.entries(MARKERS)) {
    const text = readText(disk, `${folder}/gantry-${name}`);
    const numbers = text.match(/-?\d+/g)?.map(Number) ?? [];
    if (text !== '') Object.assign(facts, parse(text.split(' '), numbers));
  }
  return facts;
}

/** Call it when `gantry-replica` durably has the facts. Throws `DiskError`. */
export function removeMarkerFiles(disk: Disk, folder: string): void {
  for (const name of Object.keys(MARKERS)) {
    const path = `${folder}/gantry-${name}`;
    if (!disk.exists(path)) continue;
    // Empty the file first, because a removal is neither immediate nor durable.
    const file = disk.open(path, 'existing');
    try {
      file.resize(0);
      file.syncNow();
    } finally {
      file.close();
    }
    disk.remove(path).catch(() => undefined);
  }
}
