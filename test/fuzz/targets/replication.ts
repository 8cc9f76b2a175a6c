/** Both replication protocols, in both directions. What a master sends goes into a real store. */
import { EpochMaster, EpochReplica } from '../../../broker/replication/epoch-protocol.ts';
import { commonEnd, Epochs } from '../../../broker/replication/epochs.ts';
import { FRAME_BYTES_MAX } from '../../../broker/replication/log-receiver.ts';
import { PlainMaster, PlainReplica } from '../../../broker/replication/plain-protocol.ts';
import type { MasterProtocol, ReplicaProtocol } from '../../../broker/replication/protocols.ts';
import { ReceivedLog } from '../../../broker/replication/received-log.ts';
import { blankRecord } from '../../../protocol/messages/record.ts';
import { Simulation } from '../../../simulation/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import { DrivenStore } from '../../stores/driven-store.ts';
import { inPieces, type Parser, type Parsers } from '../parser.ts';
import { sampleRecord } from '../sample-record.ts';

const FILE_BYTES = 4096;
const epochs = new Epochs(new Simulation(1).host('master').boot().disk, '/epochs');
epochs.begin(1, 0);

const first = sampleRecord();
const records = Buffer.concat([first, sampleRecord({ logOffset: first.length, queueOffset: 1 })]);
const wholeFile = Buffer.concat([records, blankRecord(FILE_BYTES - records.length)], FILE_BYTES);

const plainMaster = () => new PlainMaster(FRAME_BYTES_MAX);
const epochMaster = () =>
  new EpochMaster({
    ownId: 2,
    frameBytesMax: FRAME_BYTES_MAX,
    onHistory: (theirs) => void commonEnd({ epochs: epochs.all, end: 0 }, theirs),
    onEpoch: () => {},
    onConfirmed: () => {},
  });
const epochReplica = () =>
  new EpochReplica({ epochs, logEnd: () => 0, confirmOffset: () => 0, admit: () => true });

function fromMaster(master: () => MasterProtocol, replica: ReplicaProtocol): Parser {
  const opening: Buffer[] = [];
  replica.read(master().handshake ?? Buffer.of(), (answer) => opening.push(answer));
  return {
    samples: [records, wholeFile].map((log) =>
      Buffer.concat([
        ...opening,
        replica.header(0, log.length),
        log,
        replica.header(log.length, 0),
      ]),
    ),
    refusals: [StoreError],
    slowness: 8,
    async read(input) {
      const driven = new DrivenStore({ commitLogFileBytes: FILE_BYTES });
      const received = new ReceivedLog(await driven.open());
      const protocol = master();
      for (const piece of inPieces(input)) protocol.read(piece, received.take.bind(received));
      driven.store.commit();
      await driven.close();
    },
  };
}

export const parsers: Parsers = {
  fromFixedMaster: fromMaster(plainMaster, new PlainReplica()),
  fromElectedMaster: fromMaster(epochMaster, epochReplica()),
  fromReplica: {
    samples: [
      plainMaster().report(5),
      Buffer.concat([epochMaster().handshake, epochMaster().report(5)]),
    ],
    refusals: [StoreError],
    read(input) {
      for (const protocol of [new PlainReplica(), epochReplica()]) {
        for (const piece of inPieces(input)) protocol.read(piece, () => {});
      }
    },
  },
};
