/**
 * Sends more than the Java client can on a small machine, through pipelined connections to the
 * address of the group. In the end it reads all queues, so that the checker knows what they have.
 */
import { createConnection, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { decodeRecords } from '../../protocol/mod.ts';
import type { EventOf, Listed, Write } from '../history/events.ts';
import type { History } from '../history/history.ts';
import { Recording } from '../history/recording.ts';
import { pullFields, sendFields } from '../processes/message-fields.ts';
import { frameOf, Wire } from '../processes/wire.ts';
import { GROUP } from './group.ts';
import type { Load } from './outcome.ts';

const SEND_MESSAGE_V2 = 310;
const PULL_MESSAGE = 11;
const PULL_NOT_FOUND = 19;
const TOPIC = 'FullLoad';
const QUEUES = 8;
const SENDERS = 4;
/** Messages of one sender that wait for their answers. */
const WAITING_MAX = 1000;
const TICK_MS = 2;
/** A sender that could not send for longer does not make up for it. */
const MADE_UP_MS = 50;
const RETRY_MS = 10;
const RESUME_MS = 60_000;
const BODY_BYTES = 100;
/**
 * Each message has a number of ten digits, which is also that of its request. The sender is the
 * remainder by `SENDERS`.
 */
const FIRST = 1_000_000_000;
const NUMBER_BYTES = String(FIRST).length;

export class FullLoad implements Load {
  readonly #address: () => string;
  readonly #senders: readonly Sender[];
  readonly #timer: NodeJS.Timeout;
  readonly #recording = new Recording();
  #tickedMs = performance.now();

  /** `address` is asked for each connection; `rate` is in messages a second. */
  constructor(address: () => string, rate: number) {
    this.#address = address;
    this.#senders = Array.from({ length: SENDERS }, (_, index) => {
      return new Sender(address, FIRST + index, this.#recording.write);
    });
    this.#timer = setInterval(() => this.#tick(rate), TICK_MS);
  }

  async resumed(): Promise<void> {
    const before = this.#senders.map((sender) => sender.acknowledged);
    const deadline = performance.now() + RESUME_MS;
    const isStuck = (): boolean =>
      this.#senders.some((sender, index) => sender.acknowledged === before[index]);
    while (isStuck()) {
      if (performance.now() > deadline) throw new Error('Senders do not get on');
      await sleep(20);
    }
  }

  acknowledgements(): EventOf<'acknowledged'>[] {
    return this.#recording.events.filter((event) => event.type === 'acknowledged');
  }

  async finish(): Promise<History> {
    clearInterval(this.#timer);
    while (this.#senders.some((sender) => sender.waiting > 0)) await sleep(20);
    using wire = await Wire.connect(this.#address());
    const listings = Array.from({ length: QUEUES }, (_, queueId) => list(queueId, wire));
    for (const listing of await Promise.all(listings)) this.#recording.write(listing);
    return this.#recording.read();
  }

  [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    for (const sender of this.#senders) sender.close();
    return Promise.resolve();
  }

  #tick(rate: number): void {
    const nowMs = performance.now();
    const due = Math.floor((Math.min(nowMs - this.#tickedMs, MADE_UP_MS) * rate) / 1000);
    if (due === 0) return;
    this.#tickedMs = nowMs;
    for (const sender of this.#senders) sender.send(Math.round(due / SENDERS));
  }
}

/** One connection to the group; when it ends, the next one is opened. */
class Sender {
  acknowledged = 0;
  waiting = 0;
  readonly #address: () => string;
  readonly #write: Write;
  #socket: Socket | undefined;
  #held: Buffer = Buffer.alloc(0);
  #isClosed = false;
  #next: number;

  constructor(address: () => string, first: number, write: Write) {
    this.#address = address;
    this.#next = first;
    this.#write = write;
    this.#connect();
  }

  send(count: number): void {
    if (this.#socket === undefined || this.waiting + count > WAITING_MAX) return;
    const requests = Array.from({ length: count }, () => {
      const number = this.#next;
      this.#next += SENDERS;
      const client = `sender ${number % SENDERS}`;
      this.#write({ type: 'send', id: String(number), client, topic: TOPIC, keepsOrder: true });
      return requestOf(number);
    });
    this.waiting += count;
    this.#socket.write(Buffer.concat(requests));
  }

  close(): void {
    this.#isClosed = true;
    this.#socket?.destroy();
  }

  #connect(): void {
    const [host = '', port = ''] = this.#address().split(':');
    const socket = createConnection({ host, port: Number(port), noDelay: true });
    socket.on('connect', () => {
      this.#socket = socket;
    });
    socket.on('data', (bytes: Buffer) => this.#take(bytes));
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      this.#socket = undefined;
      this.#held = Buffer.alloc(0);
      this.waiting = 0;
      if (!this.#isClosed) setTimeout(() => this.#connect(), RETRY_MS);
    });
  }

  #take(bytes: Buffer): void {
    const held = this.#held.length === 0 ? bytes : Buffer.concat([this.#held, bytes]);
    let at = 0;
    while (held.length - at >= 4 && held.length - at >= 4 + held.readInt32BE(at)) {
      const end = at + 4 + held.readInt32BE(at);
      this.#onAnswer(held.toString('latin1', at + 8, at + 8 + held.readUIntBE(at + 5, 3)));
      at = end;
    }
    this.#held = Buffer.from(held.subarray(at));
  }

  #onAnswer(header: string): void {
    const { code, extFields, opaque } = JSON.parse(header) as {
      readonly code: number;
      readonly opaque: number;
      readonly extFields?: { readonly queueId: string; readonly queueOffset: string };
    };
    this.waiting--;
    const id = String(opaque);
    if (code !== 0 || extFields === undefined) {
      this.#write({ type: 'refused', id });
      return;
    }
    this.acknowledged++;
    const { queueId, queueOffset } = extFields;
    const place = { brokerGroup: GROUP, queueId: Number(queueId), offset: Number(queueOffset) };
    this.#write({ type: 'acknowledged', id, place });
  }
}

const template = frameOf(
  {
    code: SEND_MESSAGE_V2,
    fields: sendFields(TOPIC, 0, QUEUES),
    body: Buffer.from(String(FIRST).padEnd(BODY_BYTES, '.')),
  },
  FIRST,
);
const numberPlaces = [template.indexOf(String(FIRST)), template.length - BODY_BYTES];
const QUEUE_FIELD = '"e":"';
const queuePlace = template.indexOf(QUEUE_FIELD) + QUEUE_FIELD.length;

function requestOf(number: number): Buffer {
  const frame = Buffer.from(template);
  for (const at of numberPlaces) frame.write(String(number), at, 'latin1');
  frame.write(String(Math.floor(number / SENDERS) % QUEUES), queuePlace, 'latin1');
  return frame;
}

async function list(queueId: number, wire: Wire): Promise<Listed> {
  const askedMs = Date.now();
  const stored: string[] = [];
  for (let queueOffset = 0; ;) {
    const { body, code, fields } = await wire.call({
      code: PULL_MESSAGE,
      fields: pullFields(TOPIC, queueId, queueOffset),
    });
    if (code === PULL_NOT_FOUND) break;
    queueOffset = Number(fields['nextBeginOffset'] ?? queueOffset);
    if (code !== 0) continue;
    for (const record of decodeRecords(body)) {
      stored[record.queueOffset] = record.body.toString('latin1', 0, NUMBER_BYTES);
    }
  }
  const ids = Array.from(stored, (id?: string) => id ?? 'nothing');
  const place = { brokerGroup: GROUP, queueId, offset: 0 };
  return { type: 'listed', topic: TOPIC, place, askedMs, ids };
}
