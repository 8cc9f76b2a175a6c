/**
 * Servers for messages that are stored twice. A record is the end of a request with the checksum of
 * its body. They read no header or property, and have no queues or index.
 */
import { readSync } from 'node:fs';
import { commitFrame, type Kind, sendFrame } from '../frames.ts';
import { Log, TAIL_BYTES } from './log-file.ts';
import { type Accept, answerHead, Field, Peer } from './peer.ts';
import { BODY_BYTES, RECORD_BYTES } from './records.ts';

export const DELAY_MS = 1000;
const NOTE = Buffer.alloc(144);
const ANSWER = answerHead({ msgId: '0'.repeat(32), queueOffset: '0'.repeat(10) }, 0);
const [answerOpaque, place] = [new Field(ANSWER, 'opaque'), new Field(ANSWER, 'queueOffset')];

/** Reads each turn's messages from the file after a second, and appends them again. */
export function serveDelays(logPath: string): Accept {
  const due = Buffer.allocUnsafeSlow(TAIL_BYTES);
  const deliver = (offset: number, bytes: number): void => {
    readSync(log.file.descriptor, due, 0, bytes, offset);
    for (let end = RECORD_BYTES; end <= bytes; end += RECORD_BYTES) log.append(due, end);
  };
  const log = new Log(`${logPath}.delayed`);
  const store = storing(log, 'delayed');
  let first = -1;
  const endTurn = (): void => {
    setTimeout(deliver, DELAY_MS, first, log.end - first);
    first = -1;
  };
  return (connection) => {
    const peer = new Peer(connection, (bytes, start, end) => {
      if (first < 0) {
        first = log.end;
        setImmediate(endTurn);
      }
      store(peer, bytes, start, end);
      return true;
    });
    return peer.events;
  };
}

/** A commit appends the half message again, and a note. */
export function serveTransactions(logPath: string): Accept {
  const log = new Log(`${logPath}.half`);
  const store = storing(log, 'half');
  const half = new Field(commitFrame(), 'tranStateTableOffset');
  return (connection) => {
    const peer = new Peer(connection, (bytes, start, end) => {
      if (end - start > BODY_BYTES) store(peer, bytes, start, end);
      else {
        log.append(log.tail, half.read(bytes, start));
        log.tail.set(NOTE, log.reserve(NOTE.length));
      }
      return true;
    });
    return peer.events;
  };
}

function storing(log: Log, kind: Kind) {
  const opaque = new Field(sendFrame('json', BODY_BYTES, { kind }), 'opaque');
  return (peer: Peer, bytes: Buffer, start: number, end: number): void => {
    const tailEnd = log.append(bytes, end);
    const at = peer.add(ANSWER);
    answerOpaque.write(peer.output, at, opaque.read(bytes, start));
    place.write(peer.output, at, tailEnd);
  };
}
