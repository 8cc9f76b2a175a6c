/**
 * Both sides of a pull. The server reads the log in blocks and copies a queue's records; it has no
 * queue files and checks nothing. The consumer creates the objects of our client, but decodes only
 * numbers and ids: it knows the other texts.
 */
import { openSync, readSync } from 'node:fs';
import type { ReceivedMessage } from '../../../client/mod.ts';
import { offsetMessageIds, RECORD, readLong } from '../../../protocol/mod.ts';
import type { Connection } from '../../../runtime/mod.ts';
import { BENCH_QUEUES, BENCH_TOPIC, PULL_MESSAGES, pullFrame } from '../frames.ts';
import { type Accept, answerHead, Field, Peer } from './peer.ts';
import {
  BLOCK_BYTES,
  BODY_BYTES,
  PROPERTIES,
  QUEUE_MESSAGES,
  RECORD_BYTES,
  UNIQUE_KEY,
  UNIQUE_KEY_AT,
} from './records.ts';

const CACHED_BLOCKS = 8;
const ANSWER_BYTES = PULL_MESSAGES * RECORD_BYTES;
const REQUEST = pullFrame();
const ANSWER = answerHead({}, ANSWER_BYTES);
const queueId = new Field(REQUEST, 'queueId');
const queueOffset = new Field(REQUEST, 'queueOffset');
const [opaque, answerOpaque] = [new Field(REQUEST, 'opaque'), new Field(ANSWER, 'opaque')];

export function servePulls(logPath: string): Accept {
  const file = openSync(logPath, 'r');
  const cache = Buffer.allocUnsafeSlow(CACHED_BLOCKS * BLOCK_BYTES);
  const cached = new Int32Array(CACHED_BLOCKS).fill(-1);
  return (connection) => {
    const peer = new Peer(connection, (bytes, start) => {
      const block = queueOffset.read(bytes, start) / PULL_MESSAGES;
      const slot = block % CACHED_BLOCKS;
      if (cached[slot] !== block) {
        readSync(file, cache, slot * BLOCK_BYTES, BLOCK_BYTES, block * BLOCK_BYTES);
      }
      cached[slot] = block;
      const at = peer.add(ANSWER, ANSWER_BYTES);
      answerOpaque.write(peer.output, at, opaque.read(bytes, start));
      let from = slot * BLOCK_BYTES + queueId.read(bytes, start) * RECORD_BYTES;
      for (let index = 0; index < PULL_MESSAGES; index++, from += BENCH_QUEUES * RECORD_BYTES) {
        cache.copy(
          peer.output,
          at + ANSWER.length + index * RECORD_BYTES,
          from,
          from + RECORD_BYTES,
        );
      }
      return true;
    });
    return peer.events;
  };
}

/** Reads the whole log, with one pull in flight for each queue. Resolves with the number of messages. */
export function consume(connection: Connection): Promise<number> {
  const all = BENCH_QUEUES * QUEUE_MESSAGES;
  const end = Promise.withResolvers<number>();
  let [pulls, count] = [0, 0];
  const pull = (): void => {
    const at = peer.add(REQUEST);
    queueId.write(peer.output, at, pulls % BENCH_QUEUES);
    queueOffset.write(peer.output, at, Math.floor(pulls++ / BENCH_QUEUES) * PULL_MESSAGES);
  };
  const peer = new Peer(connection, (bytes, start, frameEnd) => {
    const answer = Buffer.from(bytes.subarray(start + ANSWER.length, frameEnd));
    const messages: ReceivedMessage[] = [];
    for (let at = 0; at < answer.length; at += RECORD_BYTES) messages.push(decode(answer, at));
    count += messages.length;
    if (pulls * PULL_MESSAGES < all) pull();
    if (count === all) end.resolve(count);
    return true;
  });
  connection.handTo(peer.events);
  for (let queue = 0; queue < BENCH_QUEUES; queue++) pull();
  return end.promise;
}

const KNOWN = [...PROPERTIES].map(([name, value]) => ({ name, value }));
const idAt = offsetMessageIds({ address: Buffer.alloc(4), port: 0 });

function decode(answer: Buffer, at: number): ReceivedMessage {
  const keyAt = at + UNIQUE_KEY_AT;
  const messageId = answer.toString('latin1', keyAt, keyAt + UNIQUE_KEY.length);
  const properties = new Map<string, string>();
  for (const { name, value } of KNOWN) {
    properties.set(name, name === 'UNIQ_KEY' ? messageId : value);
  }
  const logOffset = readLong(answer, at + RECORD.logOffset);
  return {
    topic: BENCH_TOPIC,
    brokerName: 'broker-a',
    queueId: 0,
    flag: 0,
    queueOffset: readLong(answer, at + RECORD.queueOffset),
    logOffset,
    reconsumeTimes: 0,
    properties,
    body: answer.subarray(at + RECORD.body, at + RECORD.body + BODY_BYTES),
    tags: 'TagA',
    keys: ['order'],
    messageId,
    offsetMessageId: idAt(logOffset),
    bornTimestamp: readLong(answer, at + RECORD.bornTimestamp),
    bornHost: '',
    storeTimestamp: readLong(answer, at + RECORD.storeTimestamp),
    storeHost: '',
  };
}
