/** Requests to a broker of a DLedger group, on the port that is listed in `dLegerPeers`. */
import { int, optional, text } from '../codecs/fields.ts';
import { header } from '../codecs/header.ts';
import type { RequestTable } from './row.ts';
import { nothing } from './shared-fields.ts';

const servedBy = ['dledger'] as const;
const ofMember = { servedBy, onlyFrom: 'broker', actions: ['update'], isRoutine: true } as const;
const ofRocketmq = { ...ofMember, request: nothing, response: nothing } as const;

export const dledgerRequests = {
  DLEDGER_VOTE: {
    ...ofRocketmq,
    code: 51_001,
    doc: 'A candidate of RocketMQ asks for a vote. Refused: a group cannot have both kinds of broker.',
  },
  DLEDGER_HEART_BEAT: {
    ...ofRocketmq,
    code: 51_002,
    doc: 'A leader of RocketMQ is alive. Refused for the same reason.',
  },
  /** Only in Gantry. */
  DLEDGER_RAFT_MESSAGE: {
    ...ofMember,
    code: 52_010,
    doc: "What the brokers of a DLedger group tell each other to elect a leader, with the sender's ports.",
    oneway: true,
    request: header({
      group: text,
      brokerName: optional(text),
      peers: text,
      listenPort: int,
      haListenPort: int,
    }),
    response: nothing,
  },
} as const satisfies RequestTable;
