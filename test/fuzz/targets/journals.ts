/** The broker's own records in the log. Each input is the last record before a crash. */

import { applyEntry, formatEntries } from '../../../broker/consume/pop/journal-entries.ts';
import { PopState } from '../../../broker/consume/pop/state.ts';
import { decodeOwn } from '../../../broker/storing/journal/own-records.ts';
import { journalRecord, popJournalRecord } from '../../../protocol/bodies/mod.ts';
import {
  type DecodedRecord,
  decodeRecord,
  Failure,
  LIGHT_JOURNAL_TOPIC,
  METADATA_JOURNAL_TOPIC,
  OPERATION_HALF_TOPIC,
  POP_JOURNAL_TOPIC,
} from '../../../protocol/mod.ts';
import { readBytes } from '../../../runtime/mod.ts';
import { encodeJournal, journalChanges } from '../../../store/light/light-changes.ts';
import { bodySamples } from '../../fakes/body-samples.ts';
import { STORE } from '../../fakes/broker-world.ts';
import type { Parser, Parsers } from '../parser.ts';
import { sampleRecord } from '../sample-record.ts';
import { fillStore, LOG_FILE_BYTES, writeAt } from '../stored-broker.ts';

const LOG = `${STORE}/commitlog/${'0'.repeat(20)}`;
const BODY_BYTES_MAX = 100_000;
const { disk, run } = await fillStore('killed');
const log = readBytes(disk, LOG);
const records: DecodedRecord[] = [];
let logOffset = 0;
for (; log.readInt32BE(logOffset) > 0; logOffset += log.readInt32BE(logOffset)) {
  records.push(decodeRecord(log, logOffset));
}

/** `decode` is much faster than a broker, which starts only if that returns something. */
function journal(
  topic: string,
  decode: (body: Buffer) => unknown,
  ...more: Parser['samples']
): Parser {
  const own = records.filter((record) => record.topic === topic);
  const like = own[0] ?? { properties: Buffer.from('TAGS\u0001d\u0002') };
  const place = {
    topic,
    logOffset,
    queueOffset: own.length,
    storeTimestamp: records.at(-1)?.storeTimestamp ?? 0,
  };
  return {
    samples: [...own.map(({ body }) => body), ...more],
    refusals: [],
    slowness: 20,
    read(input) {
      if (decode(input) === undefined) return undefined;
      const record = sampleRecord({ ...like, ...place, body: input.subarray(0, BODY_BYTES_MAX) });
      return run((copy) =>
        writeAt(copy, LOG, record, { at: logOffset, fileBytes: LOG_FILE_BYTES }),
      );
    },
  };
}

const pop = journal(POP_JOURNAL_TOPIC, (body) => decodeOwn(popJournalRecord, body));
const lightRecord = { logOffset, size: 1, storeTimestamp: 0, tagsHash: 0 };

export const parsers: Parsers = {
  metadata: journal(
    METADATA_JOURNAL_TOPIC,
    (body) => decodeOwn(journalRecord, body),
    ...bodySamples.flatMap(([name, , text]) => (name === 'journalRecord' ? (text as string) : [])),
  ),
  pop,
  popState: {
    samples: pop.samples,
    refusals: [Failure],
    slowness: 2,
    read(input) {
      const state = new PopState();
      for (const entry of popJournalRecord.decode(input).entries) applyEntry(state, entry);
      return Array.from(state.queues(), (queue) => [queue.oldestOffset, formatEntries([queue])]);
    },
  },
  light: journal(
    LIGHT_JOURNAL_TOPIC,
    (body) => journalChanges(body.toString(), lightRecord)[0],
    encodeJournal([
      ['end', '%LMQ%b', '', 5],
      ['remove', '%LMQ%a', '', 0],
    ]),
  ),
  endedTransactions: journal(OPERATION_HALF_TOPIC, String, '0,1,'),
};
