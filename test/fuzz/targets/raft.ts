/** The messages of both kinds of Raft, and the file of a node. */
import { crc32 } from '../../../protocol/mod.ts';
import {
  decodeMessage,
  decodeStreamMessage,
  encodeMessage,
  encodeStreamMessage,
} from '../../../raft/codec.ts';
import { encodeMembers } from '../../../raft/members.ts';
import type { Entry, Message } from '../../../raft/message.ts';
import { RaftStorage } from '../../../raft/storage.ts';
import { type Disk, DiskError, readBytes, replaceFile } from '../../../runtime/mod.ts';
import { Simulation } from '../../simulation/mod.ts';
import type { Parsers } from '../parser.ts';

const PATH = '/data/raft';
const ROW_HEADER_BYTES = 33;
const members = [{ id: 'a', address: 'a:1' }];
const envelope = { from: 'a', to: 'b', term: 2 };
const snapshot = { index: 4, term: 1, members, data: Buffer.from('state') };
const entries: Entry[] = [
  { index: 5, term: 2, kind: 'data', data: Buffer.from('one') },
  { index: 6, term: 2, kind: 'members', data: encodeMembers(members) },
];
const vote = {
  ...envelope,
  kind: 'vote',
  isPreVote: true,
  isTransfer: false,
  lastIndex: 1,
  lastTerm: 1,
} as const;
const messages: Message[] = [
  vote,
  { ...envelope, kind: 'install', snapshot, round: 1 },
  {
    ...envelope,
    kind: 'append',
    previousIndex: 4,
    previousTerm: 1,
    entries,
    commit: 4,
    lastIndex: 6,
    round: 1,
  },
];
const refusals = [SyntaxError, /^Raft message/, /^The members of a Raft group/];

const newDisk = (): Disk => new Simulation(1).host('node').boot().disk;

function sampleFile(): Buffer {
  const disk = newDisk();
  RaftStorage.open(disk, PATH, members).storage.rewrite(
    { term: 2, votedFor: 'a' },
    snapshot,
    entries,
  );
  return readBytes(disk, PATH);
}

function repairChecksums(file: Buffer): void {
  for (let at = 0; at + ROW_HEADER_BYTES <= file.length;) {
    const data = at + ROW_HEADER_BYTES;
    const end = data + file.readUInt32BE(at + 4);
    if (end > file.length) return;
    file.writeInt32BE(crc32(file, at + 4, data) ^ crc32(file, data, end), at);
    at = end;
  }
}

export const parsers: Parsers = {
  message: {
    samples: messages.map(encodeMessage),
    refusals,
    read(input) {
      // Lets the head change its length.
      const headEnd = input.indexOf('"round":1}', 4);
      if (headEnd > 0) input.writeInt32BE(headEnd + '"round":1}'.length - 4);
      return decodeMessage(input);
    },
  },
  streamMessage: {
    samples: [vote, { ...envelope, kind: 'heartbeat', round: 2, confirmedRound: 1 } as const].map(
      encodeStreamMessage,
    ),
    refusals,
    read: decodeStreamMessage,
  },
  file: {
    samples: [sampleFile()],
    refusals: [DiskError],
    read(input) {
      const disk = newDisk();
      repairChecksums(input);
      replaceFile(disk, PATH, input);
      RaftStorage.open(disk, PATH, members).storage.close();
    },
  },
};
