/** The ways in which a tenant floods. Each keeps a fixed number of requests in flight. */
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { pullFields } from '../../processes/message-fields.ts';
import type { Call } from '../../processes/wire.ts';
import { connect, numberIn, QUEUES, send, signedFrame } from './caller.ts';
import { connectGrpc, grpcSend } from './grpc-caller.ts';
import type { Servers } from './servers.ts';

export interface Flood {
  readonly connections: number;
  readonly inFlight: number;
  /** The n-th request. Only the first `kinds` are built, and then repeated. */
  readonly call: (n: number, servers: Servers, tenant: string) => Call;
  readonly kinds?: number;
  /** Each connection ends after its answer, and a new one begins. */
  readonly reconnects?: boolean;
  readonly proxy?: 'remoting' | 'grpc';
  readonly settings?: readonly string[];
  readonly prepare?: (servers: Servers) => Promise<unknown>;
  readonly beforeStart?: (servers: Servers) => void;
}

const TOPIC = 'loud-orders';
const GROUP = 'loud-readers';
const KIB = Buffer.alloc(1024, 'l');
/** Messages of 4 KiB in each queue. They fill more than eight files of 64 MiB. */
const BACKLOG = 32_768;

const sendsOf = (bytes: number, inFlight: number, properties = ''): Flood => ({
  connections: 16,
  inFlight,
  kinds: QUEUES,
  call: (n, _, tenant) => send(`${tenant}-orders`, n, Buffer.alloc(bytes, 'l'), properties),
});

export const floods: Readonly<Record<string, Flood>> = {
  sends: sendsOf(1024, 256),
  'bodies-256k': sendsOf(262_144, 4),
  'bodies-4m': sendsOf(4_000_000, 1),
  connections: { ...sendsOf(1024, 1), connections: 256, reconnects: true },
  topics: { connections: 16, inFlight: 16, call: (n) => send(`loud-topic-${n}`, 0, KIB) },
  locks: { connections: 16, inFlight: 64, kinds: 1024, call: lock },
  timers: sendsOf(1024, 256, 'TIMER_DELAY_MS\u0001200\u0002'),
  retries: {
    connections: 16,
    inFlight: 256,
    kinds: 1,
    call: (_, { loudOffset: offset }) => ({
      code: 36,
      fields: { offset, group: GROUP, delayLevel: 1, originTopic: TOPIC, maxReconsumeTimes: 16 },
    }),
  },
  backlog: {
    connections: 16,
    inFlight: 16,
    kinds: (QUEUES * BACKLOG * 7) / 8 / 32,
    settings: ['accessMessageInMemoryMaxRatio=0', `mappedFileSizeCommitLog=${2 ** 26}`],
    call: (n) => ({
      code: 11,
      fields: {
        ...pullFields(TOPIC, n % QUEUES, 32 * Math.floor(n / QUEUES)),
        consumerGroup: GROUP,
      },
    }),
    prepare: (servers) => new Flooder(sendsOf(4096, 16), servers).run((n) => n < QUEUES * BACKLOG),
    beforeStart: ({ store }) => {
      const files = readdirSync(`${store}/commitlog`).filter((name) => /^\d+$/.test(name));
      for (const file of files.sort().slice(0, 8)) {
        execFileSync('dd', [
          `if=${store}/commitlog/${file}`,
          'status=none',
          'iflag=nocache',
          'count=0',
        ]);
      }
    },
  },
  refused: { ...sendsOf(1024, 256), call: (n) => send('quiet-orders', n, KIB) },
  proxy: { ...sendsOf(1024, 64), proxy: 'remoting' },
  grpc: { ...sendsOf(1024, 64), proxy: 'grpc' },
};

function lock(n: number): Call {
  const queue = (queueId: number) => ({ brokerName: 'broker-a', queueId, topic: TOPIC });
  const mqSet = Array.from({ length: 64 }, (_, queueId) => queue(queueId));
  const body = { clientId: 'loud', consumerGroup: `${GROUP}-${n}`, mqSet };
  return { code: 41, body: Buffer.from(JSON.stringify(body)) };
}

export class Flooder {
  answers = 0;
  refusals = 0;
  lastRefusal = '';
  readonly #flood: Flood;
  readonly #servers: Servers;
  readonly #tenant: string;
  readonly #frames: Buffer[];
  #sent = 0;
  #goesOn = (): boolean => false;

  constructor(flood: Flood, servers: Servers, tenant = 'loud') {
    this.#tenant = tenant;
    this.#flood = flood;
    this.#servers = servers;
    this.#frames = Array.from({ length: flood.kinds ?? 0 }, (_, n) => this.#build(n));
  }

  /** Resolves when all its requests have ended. */
  async run(goesOn: (sent: number) => boolean): Promise<void> {
    this.#goesOn = () => goesOn(this.#sent);
    const keepBusy = async (): Promise<void> => {
      while (this.#goesOn()) await new Promise<void>((resolve) => this.#connect(resolve));
    };
    await Promise.all(Array.from({ length: this.#flood.connections }, keepBusy));
  }

  #connect(onEnd: () => void): void {
    const { inFlight, proxy, reconnects = false } = this.#flood;
    let open = 0;
    const add = (count: number): void => {
      open += count;
      write(Array.from({ length: count }, () => this.#next()));
    };
    const { socket, write } = (proxy === 'grpc' ? connectGrpc : connect)(
      this.#servers.port,
      (headers) => {
        this.#count(headers);
        open -= headers.length;
        // A reset leaves no port in use.
        if (reconnects) socket[this.#servers.ca ? 'destroy' : 'resetAndDestroy']();
        else if (this.#goesOn()) add(headers.length);
        else if (open === 0) socket.destroy();
      },
      this.#servers.ca,
    );
    socket.on('close', onEnd);
    add(inFlight);
  }

  #count(headers: readonly string[]): void {
    const refused = headers.filter((header) => numberIn(header, 'code') !== 0);
    this.answers += headers.length;
    this.refusals += refused.length;
    this.lastRefusal = refused[0] ?? this.lastRefusal;
  }

  #next(): Buffer {
    const n = this.#sent++;
    return this.#frames[n % this.#frames.length] ?? this.#build(n);
  }

  #build(n: number): Buffer {
    if (this.#flood.proxy === 'grpc') return grpcSend(this.#tenant, KIB);
    return signedFrame(this.#tenant, this.#flood.call(n, this.#servers, this.#tenant));
  }
}
