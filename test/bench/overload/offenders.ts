/** Clients that misbehave. Each tells what it was told, and keeps its connections until the end. */
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext, connect as secure } from 'node:tls';
import { type OperationName, operations } from '../../../proxy/mod.ts';
import { pullFields } from '../../processes/message-fields.ts';
import { type Call, frameOf, Wire } from '../../processes/wire.ts';
import { encodeRequest } from '../../simulation/clients/api-client.ts';
import {
  addressOf,
  beginCall,
  connectGrpc,
  field,
  framed,
  grpcCall,
  grpcSend,
  HOST,
  PORTS,
  type PortName,
  sendTo,
  TOPIC,
  usualCall,
} from './ports.ts';

/** Another host than that of the well-behaved client. */
const OFFENDER = '127.0.0.2';
const MiB = 1_048_576;
const HOLD_MS = 8000;
const FLOOD_MS = 90_000;
/** A flood ends early when this many of its requests were refused. */
const REFUSALS_MAX = 20_000;

export interface Offence {
  readonly port: PortName;
  readonly cleanUp: DisposableStack;
  readonly tell: (outcome: string) => void;
}

export type Offender = (offence: Offence) => Promise<void>;

/** Resolves when the connection is made or has failed. */
function open({ port, cleanUp, tell }: Offence): Promise<Socket> {
  const socket = connect({ host: HOST, port: PORTS[port].port, localAddress: OFFENDER });
  let remark: string | undefined;
  socket.on('data', (bytes) => {
    remark ??= /"(?:remark|message)":"([^"]*)|(The server takes.*)/
      .exec(bytes.toString())
      ?.slice(1)
      .join('');
  });
  socket.on('error', () => undefined).on('close', () => tell(remark ?? 'closed'));
  cleanUp.defer(() => socket.removeAllListeners('close').destroy());
  return new Promise((resolve) => {
    socket.once('connect', () => resolve(socket)).once('close', () => resolve(socket));
  });
}

/** Opens connections, writes the bytes to each, and holds them. */
function holding(count: number, bytesOf: (port: PortName) => Buffer, reads = true): Offender {
  return async (offence) => {
    const bytes = bytesOf(offence.port);
    for (let at = 0; at < count; at++) {
      const socket = await open(offence);
      if (bytes.length > 0) socket.write(bytes);
      if (!reads) socket.pause();
    }
    await sleep(HOLD_MS);
  };
}

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0');

export const silent = (count: number): Offender => holding(count, () => Buffer.alloc(0));

export const idle = (count: number): Offender =>
  holding(count, (port) => {
    if (port === 'proxy, HTTP') return encodeRequest('send', { topic: TOPIC, body: 'hello' });
    return port === 'proxy, gRPC' ? PREFACE : frameOf(usualCall(port), 1);
  });

export const unfinishedFrames = (count: number): Offender =>
  holding(count, (port) =>
    frameOf({ ...usualCall(port), body: Buffer.alloc(15 * MiB) }, 1).subarray(0, -1),
  );

async function storeLarge(): Promise<void> {
  using wire = await Wire.connect(addressOf('broker'));
  for (let at = 0; at < 20; at++) await wire.success(sendTo('Large', Buffer.alloc(4 * MiB, 'x')));
  // The name server learns of the topic.
  await sleep(1000);
}

const LARGE_PULLS = Buffer.concat(
  Array.from({ length: 20 }, (_, offset) =>
    frameOf({ code: 11, fields: { ...pullFields('Large', 0, offset), bname: 'broker-a' } }, offset),
  ),
);

export function stalledConsumers(count: number): Offender {
  return async (offence) => {
    await storeLarge();
    await holding(count, () => LARGE_PULLS, false)(offence);
  };
}

/** All begin their handshakes at the same moment. */
export function stalledTlsConsumers(count: number): Offender {
  return async (offence) => {
    await storeLarge();
    const options = { secureContext: createSecureContext(), rejectUnauthorized: false };
    const stall = async (): Promise<void> => {
      const socket = secure({ ...options, socket: await open(offence) });
      socket.on('error', () => undefined);
      socket.on('secureConnect', () => socket.pause().write(LARGE_PULLS));
    };
    await Promise.all(Array.from({ length: count }, stall));
    await sleep(2 * HOLD_MS);
  };
}

/** Repeats a request with a new number each time, 200 at once. `ask` resolves with the outcome. */
async function flood(count: number, { tell }: Offence, ask: (at: number) => Promise<string>) {
  const endMs = performance.now() + FLOOD_MS;
  let [next, refusals] = [0, 0];
  const repeat = async (): Promise<void> => {
    while (next < count && refusals < REFUSALS_MAX && performance.now() < endMs) {
      const outcome = await ask(next++);
      if (outcome !== 'OK') refusals++;
      tell(outcome);
    }
  };
  await Promise.all(Array.from({ length: 200 }, repeat));
}

function requests(count: number, callOf: (at: number) => Call): Offender {
  return async (offence) => {
    const wire = offence.cleanUp.use(await Wire.connect(addressOf(offence.port)));
    await flood(count, offence, (at) =>
      wire.call(callOf(at)).then(({ code, remark }) => (code === 0 ? 'OK' : remark), String),
    );
  };
}

function heartbeat(at: number, groups: object): Call {
  return { code: 34, body: Buffer.from(JSON.stringify({ clientID: `client-${at}`, ...groups })) };
}

export const newTopics = (count: number): Offender =>
  requests(count, (at) => sendTo(`topic-${at}`));

export const newGroups = (count: number): Offender =>
  requests(count, (at) => heartbeat(at, { consumerDataSet: [{ groupName: `group-${at}` }] }));

export const newProducerGroups = (count: number): Offender =>
  requests(count / 100, (at) => {
    const names = Array.from({ length: 100 }, (_, more) => `group-${at}-${more}`);
    return heartbeat(at, { producerDataSet: names.map((groupName) => ({ groupName })) });
  });

function openGrpc({ cleanUp }: Offence) {
  return cleanUp.adopt(connectGrpc(OFFENDER), (session) => session.destroy());
}

export function largeSends(count: number, bodyMiB: number): Offender {
  return async (offence) => {
    const message = grpcSend(Buffer.alloc(bodyMiB * MiB, 'x'));
    const send = () => grpcCall(openGrpc(offence), ['SendMessage', 'large'], message);
    for (const outcome of await Promise.all(Array.from({ length: count }, send))) {
      offence.tell(outcome);
    }
  };
}

export function newClients(count: number): Offender {
  return async (offence) => {
    const session = openGrpc(offence);
    const message = framed(field(2, 1));
    await flood(count, offence, (at) => grpcCall(session, ['Heartbeat', `client-${at}`], message));
  };
}

/** A ReceiveMessage that waits for 20 seconds. */
function receive(topic: string, group = 'readers'): Buffer {
  const queue = field(2, field(1, field(2, topic)), field(4, field(1, 'broker-a')));
  const times = [field(5, field(1, 60)), field(7, field(1, 20))];
  return framed(
    field(1, field(2, group)),
    queue,
    field(3, field(1, 1), field(2, '*')),
    field(4, 32),
    ...times,
  );
}

/** Each consumer has a client id of its own, and so a connection to the broker. */
export function waitingConsumers(count: number): Offender {
  return async (offence) => {
    using wire = await Wire.connect(addressOf('broker'));
    await wire.success(sendTo('Quiet'));
    await sleep(1000);
    const message = receive('Quiet');
    let session = openGrpc(offence);
    for (let at = 1; at <= count; at++) {
      void grpcCall(session, ['ReceiveMessage', `client-${at}`], message).then(offence.tell);
      if (at % 1000 === 0) session = openGrpc(offence);
      if (at % 100 === 0) await sleep(40);
    }
    await sleep(HOLD_MS);
  };
}

/** Their flow control windows stay closed. */
export function stalledGrpcConsumers(count: number): Offender {
  return async (offence) => {
    await storeLarge();
    for (let at = 0; at < count; at++) {
      const message = receive('Large', `readers-${at}`);
      const stream = beginCall(openGrpc(offence), 'ReceiveMessage', `client-${at}`);
      stream.on('error', () => undefined).on('close', () => offence.tell('closed'));
      stream.pause().end(message);
      if (at % 10 === 0) await sleep(10);
    }
    await sleep(HOLD_MS);
  };
}

/** Each body is as large as the operation allows, and lacks its last byte. */
export function unfinishedRequests(count: number, name: OperationName): Offender {
  const bytes = operations[name].bodyBytesMax({ maxMessageSize: 4 * MiB } as never);
  return holding(count, () => encodeRequest(name, { body: Buffer.alloc(bytes) }).subarray(0, -1));
}

/** Each connection sends a mebibyte of small requests at once, and reads no response. */
export function pipelinedRequests(count: number): Offender {
  const all = Buffer.concat(
    (Object.keys(operations) as OperationName[]).map((name) =>
      encodeRequest(name, {
        topic: TOPIC,
        query: name === 'receive' ? { waitMs: 0 } : {},
        body: 'a',
      }),
    ),
  );
  return holding(count, () => Buffer.alloc(MiB, all), false);
}

export function stalledHttpConsumers(count: number): Offender {
  return async (offence) => {
    await storeLarge();
    for (let at = 0; at < count; at++) {
      const query = { max: 32, consumer: `client-${at}` };
      const request = encodeRequest('receive', { topic: 'Large', group: `readers-${at}`, query });
      (await open(offence)).pause().write(request);
      if (at % 10 === 0) await sleep(10);
    }
    await sleep(HOLD_MS);
  };
}
