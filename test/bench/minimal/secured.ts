/**
 * Servers with TLS and signatures: one alone, or a master with two replicas and waiting consumers.
 * They compute the two hashes of each signature, but read no header, and have no queue files or index.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { clientTls, overTls, serveTls } from '../../../network/remoting/mod.ts';
import { RECORD } from '../../../protocol/mod.ts';
import type { Address, Certificates, Connection } from '../../../runtime/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { APPLICATION, BENCH_QUEUES, PULL_MESSAGES, pullFrame, sendFrame } from '../frames.ts';
import { Log } from './log-file.ts';
import { type Accept, answerHead, Field, NO_EVENTS, Peer } from './peer.ts';
import { BODY_BYTES, RECORD_BYTES } from './records.ts';

const runtime = nodeRuntime();
const SEND = sendFrame('json', BODY_BYTES, { user: APPLICATION });
const PULL = pullFrame({ user: APPLICATION });
const SENT = answerHead({}, 0);
const PULLED = answerHead({ nextBeginOffset: '0' }, 0);
const [opaque, answerOpaque] = [new Field(SEND, 'opaque'), new Field(SENT, 'opaque')];
const [sendQueue, pullQueue] = [new Field(SEND, 'e'), new Field(PULL, 'queueId')];
const pullOffset = new Field(PULL, 'queueOffset');
/** About so much of a frame is not signed: its keys and punctuation. */
const UNSIGNED_BYTES = 250;
const OUTER = Buffer.alloc(84);
const REPORT_BYTES = 8;
/** As in the broker, the second replica gets larger and rarer batches. */
const SURPLUS_PERIOD_MS = 10;

interface Queue {
  /** Where its undelivered records end in the tail of the log. */
  readonly ends: number[];
  consumer?: Peer | undefined;
}

/** A sender is answered when one of the replicas has its message, or at once without replicas. */
export async function serveMaster(logPath: string, replicas: readonly Address[]): Promise<Accept> {
  const master = new Master(`${logPath}.master`);
  const onData = (bytes: Buffer) => master.confirm(bytes.readDoubleBE(bytes.length - REPORT_BYTES));
  const { network } = overTls(runtime, tlsOf(logPath));
  for (const address of replicas) {
    master.replicas.push(await network.dial(address, { ...NO_EVENTS, onData }, 3000));
  }
  return withTls(logPath, (connection) => {
    const peer = new Peer(connection, (bytes, start, end) => {
      OUTER.write(hash('sha1', bytes.subarray(start + UNSIGNED_BYTES, end), 'binary'), 'latin1');
      hash('sha1', OUTER, 'base64');
      if (end - start > BODY_BYTES) master.store(peer, bytes, start, end);
      else master.pull(peer, bytes, start);
      return true;
    });
    return peer.events;
  });
}

class Master {
  readonly replicas: Connection[] = [];
  readonly #log: Log;
  readonly #queues: Queue[] = Array.from({ length: BENCH_QUEUES }, () => ({ ends: [] }));
  readonly #waiting: { peer: Peer; opaque: number; queueId: number; end: number }[] = [];
  #confirmed = 0;

  constructor(path: string) {
    const held: Buffer[] = [];
    this.#log = new Log(path, (written) => {
      const [needed, surplus] = this.replicas;
      needed?.write(written);
      if (surplus === undefined || held.push(written) > 1) return;
      setTimeout(() => surplus.writeAll(held.splice(0)), SURPLUS_PERIOD_MS);
    });
  }

  store(peer: Peer, bytes: Buffer, start: number, frameEnd: number): void {
    const end = this.#log.append(bytes, frameEnd);
    if (this.replicas.length === 0) {
      answerOpaque.write(peer.output, peer.add(SENT), opaque.read(bytes, start));
      return;
    }
    const [{ tail }, at] = [this.#log, end - RECORD_BYTES];
    tail.writeInt32BE(RECORD_BYTES, at);
    tail.writeInt32BE(RECORD_BYTES - RECORD.body, at + RECORD.body - 4);
    const queueId = sendQueue.read(bytes, start);
    this.#waiting.push({ peer, opaque: opaque.read(bytes, start), queueId, end });
  }

  confirm(logEnd: number): void {
    const count = Math.max(0, Math.floor(logEnd / RECORD_BYTES) - this.#confirmed);
    this.#confirmed += count;
    for (const send of this.#waiting.splice(0, count)) {
      answerOpaque.write(send.peer.output, send.peer.add(SENT), send.opaque);
      this.#queues[send.queueId]?.ends.push(send.end);
    }
    for (const queue of this.#queues) this.#deliver(queue);
  }

  /** A consumer first asks beyond the end, and from then on for the offset 0 of all answers. */
  pull(peer: Peer, bytes: Buffer, start: number): void {
    const queue = this.#queues[pullQueue.read(bytes, start)] as Queue;
    queue.consumer = pullOffset.read(bytes, start) === 0 ? peer : undefined;
    if (queue.consumer === undefined) peer.add(PULLED);
    else this.#deliver(queue);
  }

  #deliver(queue: Queue): void {
    const { consumer } = queue;
    if (consumer === undefined || queue.ends.length === 0) return;
    queue.consumer = undefined;
    const ends = queue.ends.splice(0, PULL_MESSAGES);
    let at = consumer.add(PULLED, ends.length * RECORD_BYTES);
    consumer.output.writeInt32BE(PULLED.length - 4 + ends.length * RECORD_BYTES, at);
    at += PULLED.length;
    for (const end of ends) at += this.#log.tail.copy(consumer.output, at, end - RECORD_BYTES, end);
  }
}

/** Writes the input of each turn, and reports the end of its file. */
export function serveReplica(logPath: string): Accept {
  return withTls(logPath, (connection) => {
    const log = new Log(`${logPath}.${process.pid}`, () => {
      const report = Buffer.allocUnsafe(REPORT_BYTES);
      report.writeDoubleBE(log.file.end);
      connection.write(report);
    });
    return { ...NO_EVENTS, onData: (bytes) => log.tail.set(bytes, log.reserve(bytes.length)) };
  });
}

function tlsOf(logPath: string) {
  const read = (name: string): string => readFileSync(`${dirname(logPath)}/tls/${name}`, 'utf8');
  return clientTls({ certificate: read('tls.crt'), key: read('tls.key'), verifiesServer: false });
}

function withTls(logPath: string, onSecure: Accept): Accept {
  const clients = { isEnforced: true, clientCertificate: 'none', verifiesClients: false } as const;
  const tls = { certificates: tlsOf(logPath).certificates as Certificates, ...clients };
  const handshake = { clock: runtime.clock, offersHttp2: false, onSecure, onFailed: console.error };
  return (connection) => ({
    ...NO_EVENTS,
    onData: (bytes) => serveTls(connection, Buffer.from(bytes), tls, handshake),
  });
}
