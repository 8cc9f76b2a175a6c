/** A cheap remoting connection for frames that were built in advance. It reads only codes and ids. */
import { createConnection, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { sendFields } from '../../processes/message-fields.ts';
import { type Call, frameOf } from '../../processes/wire.ts';
import { signedFields, type User } from '../frames.ts';

export const HOST = '127.0.0.1';
export const QUEUES = 4;
const buffer = Buffer.allocUnsafeSlow(262_144);

export interface Caller {
  readonly socket: Socket;
  readonly write: (frames: readonly Buffer[]) => void;
}

export const userOf = (tenant: string): User => ({
  username: `${tenant}-app`,
  password: `${tenant}-password`,
});

export function signedFrame(tenant: string, call: Call, opaque = 1): Buffer {
  const fields = signedFields(userOf(tenant), call.fields ?? {}, call.body);
  return frameOf({ ...call, fields }, opaque);
}

export function send(topic: string, queueId: number, body: Buffer, properties = ''): Call {
  const fields = { ...sendFields(topic, queueId % QUEUES, QUEUES), a: topic, i: properties };
  return { code: 310, fields, body };
}

/** The number after `name` in a JSON header. */
export function numberIn(header: string, name: string): number {
  const at = header.indexOf(`"${name}":`) + name.length + 3;
  return Number.parseInt(header.slice(header[at] === '"' ? at + 1 : at, at + 20), 10);
}

/** `onAnswers` gets the headers of each read. Bodies are skipped. */
export function connect(port: number, onAnswers: (headers: string[]) => void, ca?: string): Caller {
  let rest = Buffer.alloc(0);
  let at = 0;
  const callback = (count: number): boolean => {
    const read = buffer.subarray(0, count);
    const bytes = rest.length === 0 ? read : Buffer.concat([rest, read]);
    const headers: string[] = [];
    while (at + 8 <= bytes.length) {
      const end = at + 8 + bytes.readUIntBE(at + 5, 3);
      if (end > bytes.length) break;
      headers.push(bytes.toString('latin1', at + 8, end));
      at += 4 + bytes.readInt32BE(at);
    }
    rest = Buffer.from(bytes.subarray(at));
    at = Math.max(0, at - bytes.length);
    if (headers.length > 0) onAnswers(headers);
    return true;
  };
  const options = { host: HOST, port, onread: { buffer, callback } };
  const socket = (ca ? connectTls({ ...options, ca }) : createConnection(options)).setNoDelay();
  const write = (frames: readonly Buffer[]): void => {
    socket.cork();
    for (const frame of frames) socket.write(frame);
    socket.uncork();
  };
  return { socket: socket.on('error', () => socket.destroy()), write };
}
