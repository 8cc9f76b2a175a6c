/**
 * The quiet tenant, as a process: about 900 sends of 1 KiB a second, which do not wait for each other,
 * and a consumer on each queue. It answers each message of its parent with what it has seen since the
 * one before, once those calls have ended.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { pullFields } from '../../processes/message-fields.ts';
import { connect, numberIn, QUEUES, send, signedFrame } from './caller.ts';
import { connectGrpc, grpcSend } from './grpc-caller.ts';

export interface Seen {
  readonly times: number[];
  failed: number;
  open: number;
}

const TOPIC = 'quiet-orders';
const BODY = Buffer.alloc(1024, 'q');
/** That of RocketMQ's producers. */
const TIMEOUT_MS = 3000;
const WARM_MS = 4000;
const NO_MESSAGE = 19;
const port = Number(process.argv[2]);
const ca = process.argv[4];
const isGrpc = process.argv[3] === 'grpc';
/** Through a proxy, a message needs three times the CPU time. */
const pauseMs = process.argv[3] === '' ? 1 : 3;
const open = new Map<number, { startMs: number; seen: Seen }>();
let seen: Seen = { times: [], failed: 0, open: 0 };
let sent = 0;

const producer = (isGrpc ? connectGrpc : connect)(
  port,
  (headers) => {
    const nowMs = performance.now();
    for (const header of headers) {
      const opaque = numberIn(header, 'opaque');
      const call = open.get(opaque);
      if (call === undefined) throw new Error(`Cannot find the call of ${header}`);
      open.delete(opaque);
      call.seen.open--;
      call.seen.times.push(nowMs - call.startMs);
      if (numberIn(header, 'code') !== 0 || nowMs - call.startMs > TIMEOUT_MS) call.seen.failed++;
    }
    // No pause at first, so that all code is compiled before the quiet value is measured.
    if (nowMs < WARM_MS && open.size === 0) sendOne();
  },
  ca,
);

const consumer = connect(
  port,
  (headers) => {
    for (const header of headers) {
      if (![0, NO_MESSAGE].includes(numberIn(header, 'code'))) seen.failed++;
      else pull(numberIn(header, 'opaque'), numberIn(header, 'nextBeginOffset'));
    }
  },
  ca,
);
consumer.socket.on('close', () => seen.failed++);

function pull(queueId: number, offset: number): void {
  const waiting = { sysFlag: 7, commitOffset: offset, suspendTimeoutMillis: 15_000 };
  const names = { consumerGroup: 'quiet-readers', bname: 'broker-a' };
  const fields = { ...pullFields(TOPIC, queueId, offset), ...waiting, ...names };
  consumer.write([signedFrame('quiet', { code: 11, fields }, queueId)]);
}

async function report(): Promise<void> {
  const ended = seen;
  seen = { times: [], failed: 0, open: 0 };
  const endMs = performance.now() + TIMEOUT_MS;
  while (ended.open > 0 && performance.now() < endMs) await sleep(1);
  process.send?.(ended);
}

for (let queueId = 0; queueId < QUEUES; queueId++) pull(queueId, 0);
setInterval(sendOne, pauseMs);

function sendOne(): void {
  sent++;
  const frame = isGrpc
    ? grpcSend('quiet', BODY)
    : signedFrame('quiet', send(TOPIC, sent, BODY), sent);
  seen.open++;
  open.set(sent, { startMs: performance.now(), seen });
  producer.write([frame]);
}

process.on('message', () => void report()).on('disconnect', () => process.exit());
