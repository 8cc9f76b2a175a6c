/** Both replication protocols, in both directions. What a master sends goes into a real store. */
import { commonEnd } from '../../../broker/replication/epochs.ts';
import { ReceivedLog } from '../../../broker/replication/master-link.ts';
import { encodeHello, encodeHistory, Protocol } from '../../../broker/replication/protocols.ts';
import { blankRecord } from '../../../protocol/messages/record.ts';
import { StoreError } from '../../../store/mod.ts';
import { DrivenStore } from '../../stores/driven-store.ts';
import { inPieces, type Parser, type Parsers } from '../parser.ts';
import { sampleRecord } from '../sample-record.ts';

const FILE_BYTES = 4096;
const epoch = { epoch: 1, start: 0 };
const history = { epochs: [epoch], end: 0 };

const first = sampleRecord();
const records = Buffer.concat([first, sampleRecord({ logOffset: first.length, queueOffset: 1 })]);
const wholeFile = Buffer.concat([records, blankRecord(FILE_BYTES - records.length)], FILE_BYTES);

const [plain, withEpochs] = [new Protocol({ hasEpochs: false }), new Protocol({ hasEpochs: true })];

function fromMaster(protocol: Protocol, ...opening: Buffer[]): Parser {
  return {
    samples: [records, wholeFile].map((log) =>
      Buffer.concat([
        ...opening,
        protocol.header(0, log.length, epoch),
        log,
        protocol.header(log.length, 0, epoch),
      ]),
    ),
    refusals: [StoreError],
    slowness: 8,
    async read(input) {
      const driven = new DrivenStore({ commitLogFileBytes: FILE_BYTES });
      const received = new ReceivedLog(await driven.open());
      const read = protocol.readMaster({
        onHistory: (theirs) => void commonEnd(history, theirs),
        onEpoch() {},
        onLog: received.take.bind(received),
        onConfirmed() {},
      });
      for (const piece of inPieces(input)) read(piece);
      driven.store.commit();
      await driven.close();
    },
  };
}

export const parsers: Parsers = {
  fromFixedMaster: fromMaster(plain),
  fromElectedMaster: fromMaster(withEpochs, encodeHistory(history)),
  fromReplica: {
    samples: [
      plain.report(5),
      Buffer.concat([encodeHello({ replicaId: 2 }), withEpochs.report(5)]),
    ],
    refusals: [StoreError],
    read(input) {
      for (const protocol of [plain, withEpochs]) {
        const read = protocol.readReplica(() => {});
        for (const piece of inPieces(input)) read(piece);
      }
    },
  },
};
