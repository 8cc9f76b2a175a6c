/** The ways in which a tenant floods. Each keeps a fixed number of requests in flight. */
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { pullFields } from '../../test/processes/message-fields.ts';
import type { Call } from '../../test/processes/wire.ts';
import { connect, numberIn, QUEUES, send, signedFrame } from './caller.ts';
import { connectGrpc, grpcSend } from './grpc-caller.ts';
import type { Servers } from './servers.ts';

export interface Flood {
  readonly connections: number;
  readonly inFlight: number;
  /** The n-th request. Only the first `kinds` are built, and then repeated. */
  readonly call: (n: number, servers: Servers) => Call;
  readonly kinds?: number;
  /** Each connection ends after its answer, and a new one begins. */
  readonly reconnects?: boolean;
  readonly proxy?: 'remoting' | 'grpc';
  /** How long the broker works for it afterwards. */
  readonly laterMs?: number;
  readonly settings?: readonly string[];
  readonly prepare?: (servers: Servers) => Promise<unknown>;
  readonly beforeEach?: (servers: Servers) => void;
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
  call: (n) => send(TOPIC, n, Buffer.alloc(bytes, 'l'), properties),
});

export const floods: Readonly<Record<string, Flood>> = {
  sends: sendsOf(1024, 256),
  'bodies-256k': sendsOf(262_144, 4),
  'bodies-4m': sendsOf(4_000_000, 1),
  connections: { ...sendsOf(1024, 1), connections: 256, reconnects: true },
  topics: { connections: 16, inFlight: 16, call: (n) => send(`loud-topic-${n}`, 0, KIB) },
  locks: { connections: 16, inFlight: 64, kinds: 1024, call: lock },
  timers: { ...sendsOf(1024, 256, 'TIMER_DELAY_MS\u0001200\u0002'), laterMs: 300 },
  retries: {
    connections: 16,
    inFlight: 256,
    kinds: 1,
    laterMs: 1100,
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
    beforeEach: ({ store }) => {
      for (const file of readdirSync(`${store}/commitlog`).sort().slice(0, 8)) {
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

/** Starts the requests of a connection. */
type Begin = (onEnd: () => void) => void;

export class Flooder {
  answers = 0;
  refusals = 0;
  lastRefusal = '';
  readonly #flood: Flood;
  readonly #servers: Servers;
  readonly #frames: Buffer[];
  #sent = 0;
  #idle: Begin[] = [];
  #goesOn = (): boolean => false;
  #aheadMs = (): number => 0;

  constructor(flood: Flood, servers: Servers) {
    this.#flood = flood;
    this.#servers = servers;
    this.#frames = Array.from({ length: flood.kinds ?? 0 }, (_, n) => this.#build(n));
  }

  /** Resolves when all its requests have ended. It sends at most `perMs` of them a millisecond. */
  async run(goesOn: (sent: number) => boolean, perMs = Infinity): Promise<void> {
    const [first, startMs] = [this.#sent, performance.now()];
    this.#goesOn = () => goesOn(this.#sent);
    this.#aheadMs = () => (this.#sent - first) / perMs - (performance.now() - startMs);
    const keepBusy = async (): Promise<void> => {
      while (this.#goesOn()) await new Promise<void>(this.#idle.pop() ?? this.#connect());
    };
    await Promise.all(Array.from({ length: this.#flood.connections }, keepBusy));
  }

  #connect(): Begin {
    const { inFlight, proxy, reconnects = false } = this.#flood;
    let open = 0;
    let onEnd = (): void => undefined;
    const add = async (count: number): Promise<void> => {
      open += count;
      const frames = Array.from({ length: count }, () => this.#next());
      if (this.#aheadMs() > 0) await sleep(this.#aheadMs());
      write(frames);
    };
    const begin: Begin = (resolve) => {
      onEnd = resolve;
      void add(inFlight);
    };
    const { socket, write } = (proxy === 'grpc' ? connectGrpc : connect)(
      this.#servers.port,
      (headers) => {
        this.#count(headers);
        open -= headers.length;
        // A reset leaves no port in use.
        if (reconnects) socket.resetAndDestroy();
        else if (this.#goesOn()) void add(headers.length);
        else if (open === 0) {
          this.#idle.push(begin);
          onEnd();
        }
      },
    );
    socket.on('close', () => {
      this.#idle = this.#idle.filter((one) => one !== begin);
      onEnd();
    });
    return begin;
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
    if (this.#flood.proxy === 'grpc') return grpcSend('loud', KIB);
    return signedFrame('loud', this.#flood.call(n, this.#servers));
  }
}
