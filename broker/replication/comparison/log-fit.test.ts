import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { LogHistory } from '../epochs.ts';
import { LOG_KINDS } from '../log-kinds.ts';
import { fitLog, type MasterLog, type OwnLog } from './log-fit.ts';

const RECORD = 10;

/** A log is the epoch of each of its records. */
function historyOf(log: readonly number[]): LogHistory {
  const epochs = [...new Set(log)].map((epoch) => ({ epoch, start: log.indexOf(epoch) * RECORD }));
  return { epochs, end: log.length * RECORD };
}

const records = (epochs: number[], minLength = 0) =>
  fc
    .array(fc.constantFrom(...epochs), { minLength, maxLength: 4 })
    .map((all) => all.toSorted((one, other) => one - other));
const offsets = fc.nat(8).map((count) => count * RECORD);

/** Two logs of one group that part after `shared`. One of them may have more of the last common epoch. */
const pairs = fc
  .record({
    mode: fc.constantFrom('configured', 'controllers', 'dledger'),
    common: records([1, 2], 1),
    ours: records([2, 3, 5]),
    theirs: records([4, 6]),
    promised: offsets,
    messagesEnd: offsets,
    masterStart: fc.oneof(fc.constant(0), offsets),
  })
  .map(({ common, masterStart, messagesEnd, mode, ours, promised, theirs }) => {
    const [history, masters] = [historyOf([...common, ...ours]), historyOf([...common, ...theirs])];
    const [shared, promisedEnd] = [common.length * RECORD, Math.min(promised, history.end)];
    const own: OwnLog = {
      ...history,
      rules: LOG_KINDS[mode],
      saved: { acknowledgedEnd: promisedEnd },
      start: 0,
      exitOffset: Infinity,
      confirmOffset: promisedEnd,
      hasMessagesFrom: (offset) => offset < Math.min(messagesEnd, history.end),
      hasDeletionFrom: () => false,
      isBoundary: (offset) => offset % RECORD === 0,
      hasJournal: () => false,
      hasExpired: () => false,
      lostTails: () => [],
    };
    const master: MasterLog = {
      minOffset: Math.min(masterStart, masters.end),
      lossEpoch: 0,
      ...(mode === 'configured' ? { sharedEnd: shared } : { history: masters }),
    };
    return { own, master, shared };
  });

async function forAll(
  check: (pair: { own: OwnLog; master: MasterLog; shared: number }) => void,
): Promise<void> {
  await fc.assert(fc.property(pairs, check), { numRuns: 500 });
}

test('a replica goes on with exactly what the logs share, and gives up no promised message', () =>
  forAll(({ master, own, shared }) => {
    const fit = fitLog(own, master);
    fc.pre(fit.kind !== 'refuse');
    expect(shared < own.confirmOffset && own.hasMessagesFrom(shared)).toBe(false);
    const fitting = shared === own.end ? { kind: 'follow' } : { kind: 'cut', at: shared };
    expect(fit).toMatchObject(own.end < (master.minOffset ?? 0) ? { kind: 'copyAnew' } : fitting);
  }));

test('no elected master is refused that has all that was confirmed, or whose loss was accepted', () =>
  forAll(({ master, own, shared }) => {
    fc.pre(own.rules !== LOG_KINDS.configured);
    const withControllers = { ...own, rules: LOG_KINDS.controllers };
    const fits = [
      fitLog({ ...own, confirmOffset: Math.min(own.confirmOffset, shared) }, master),
      fitLog(withControllers, { ...master, lossEpoch: 6 }),
      // What it has confirmed outside its group does not count.
      fitLog({ ...withControllers, saved: { exit: { epoch: 1, offset: shared } } }, master),
    ];
    expect(fits.map(({ kind }) => kind)).not.toContain('refuse');
  }));

test('a log that lacks its start is never continued, and one without records is always copied anew', () =>
  forAll(({ master, own }) => {
    const whole = { ...master, minOffset: 0 };
    const { kind } = fitLog(
      {
        ...own,
        start: RECORD,
        rules: { ...own.rules, protocol: LOG_KINDS.controllers.protocol },
        saved: { lack: 'tables' },
      },
      whole,
    );
    expect(['copyAnew', 'refuse']).toContain(kind);
    expect(fitLog({ ...own, start: own.end }, whole).kind).toBe('copyAnew');
  }));

test('no log is replaced by that of a broker that only feeds', () =>
  forAll(({ master, own }) => {
    expect(fitLog(own, { ...master, isFeeding: true }).kind).not.toBe('copyAnew');
  }));

test('after an accepted loss, messages that no cut can save are saved from the fork on', () =>
  forAll(({ master, own, shared }) => {
    const later = { ...own, start: shared + RECORD, end: own.end + 2 * RECORD };
    fc.pre(master.history !== undefined && own.hasMessagesFrom(shared));
    for (const minOffset of [0, later.end + RECORD]) {
      const fit = fitLog(
        { ...later, rules: LOG_KINDS.controllers },
        { ...master, minOffset, lossEpoch: 6 },
      );
      expect(fit).toMatchObject({ kind: 'copyAnew', saveFrom: shared });
    }
  }));

test('an unrelated log is kept exactly if it has messages, even if none counts as confirmed', () =>
  forAll(({ master, own }) => {
    // An elected master may also have removed its first files.
    for (const minOffset of master.history ? [0, own.end + 1] : [0]) {
      const stranger = { history: master.history, hasOtherStart: true, minOffset };
      const { kind } = fitLog({ ...own, confirmOffset: 0 }, stranger);
      expect(kind === 'refuse').toBe(own.hasMessagesFrom(0));
    }
  }));

test('an expired log without epochs is replaced only if its journal or its state shows a group', () =>
  forAll(({ own }) => {
    const signs = [{}, { hasJournal: () => true }, { saved: { origin: 'sync' } }] as const;
    const expired = { ...own, rules: LOG_KINDS.configured, hasExpired: () => true };
    const fits = signs.map((sign) => fitLog({ ...expired, ...sign }, { minOffset: own.end + 1 }));
    expect(fits.map(({ kind }) => kind)).toEqual(['refuse', 'copyAnew', 'copyAnew']);
  }));
