/** The ports of the benchmark's servers, and an ordinary request for each. */
import { type ClientHttp2Session, connect } from 'node:http2';
import { sendFields } from '../../processes/message-fields.ts';
import type { Call } from '../../processes/wire.ts';

export const HOST = '127.0.0.1';
export const TOPIC = 'Orders';

export const PORTS = {
  nameserver: { role: 'nameserver', port: 20_876 },
  controller: { role: 'controller', port: 20_878 },
  broker: { role: 'broker', port: 20_911 },
  replication: { role: 'broker', port: 20_912 },
  management: { role: 'broker', port: 20_090 },
  'proxy, remoting': { role: 'proxy', port: 20_080 },
  'proxy, gRPC': { role: 'proxy', port: 20_081 },
  'proxy, HTTP': { role: 'proxy', port: 20_081 },
} as const;

export type PortName = keyof typeof PORTS;

export const addressOf = (name: PortName): string => `${HOST}:${PORTS[name].port}`;

export function sendTo(topic: string, body: Buffer = Buffer.from('hello')): Call {
  return { code: 310, fields: sendFields(topic, 0, 1), body };
}

export function usualCall(name: PortName): Call {
  if (name === 'nameserver') return { code: 106 };
  return name === 'controller' ? { code: 1005 } : sendTo(TOPIC);
}

const varint = (n: number): number[] =>
  n < 128 ? [n] : [(n % 128) | 128, ...varint(Math.floor(n / 128))];

/** One field of Protocol Buffers: a number, or a text, or other fields. */
export function field(number: number, ...values: [number] | (string | Buffer)[]): Buffer {
  const [first] = values;
  if (typeof first === 'number') return Buffer.from([number << 3, ...varint(first)]);
  const bytes = Buffer.concat((values as (string | Buffer)[]).map((value) => Buffer.from(value)));
  return Buffer.concat([Buffer.from([(number << 3) | 2, ...varint(bytes.length)]), bytes]);
}

/** A gRPC message with the five bytes before it. */
export function framed(...fields: Buffer[]): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(5), ...fields]);
  bytes.writeUInt32BE(bytes.length - 5, 1);
  return bytes;
}

export function grpcSend(body: string | Buffer): Buffer {
  const properties = field(3, field(3, 'ID'), field(6, 1));
  return framed(field(1, field(1, field(2, TOPIC)), properties, field(4, body)));
}

export function connectGrpc(localAddress = HOST): ClientHttp2Session {
  const options = { localAddress, maxSessionMemory: 100_000 };
  return connect(`http://${addressOf('proxy, gRPC')}`, options).on('error', () => undefined);
}

export function beginCall(session: ClientHttp2Session, method: string, clientId: string) {
  return session.request({
    ':method': 'POST',
    ':path': `/apache.rocketmq.v2.MessagingService/${method}`,
    'content-type': 'application/grpc',
    'x-mq-client-id': clientId,
    te: 'trailers',
  });
}

/** Resolves with the first text in the answer, which is `OK` if the call has succeeded. */
export function grpcCall(
  session: ClientHttp2Session,
  [method, clientId]: readonly [string, string],
  message: Buffer,
): Promise<string> {
  if (session.closed || session.destroyed) return Promise.resolve('closed');
  const stream = beginCall(session, method, clientId);
  let text: string | undefined;
  const onHeaders = ({ 'grpc-message': status }: Record<string, unknown>): void => {
    if (typeof status === 'string') text ??= decodeURIComponent(status);
  };
  stream.on('response', onHeaders).on('trailers', onHeaders);
  stream.on('data', (bytes: Buffer) => {
    text ??= /[A-Z][ -~]+/.exec(bytes.toString('latin1', 12, 400))?.[0];
  });
  stream.on('error', () => undefined).end(message);
  return new Promise((resolve) => stream.on('close', () => resolve(text ?? 'closed')));
}
