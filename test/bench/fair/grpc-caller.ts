/** Like `caller.ts`, for sends by gRPC. The n-th call of a connection is answered with the id n. */
import { createHmac } from 'node:crypto';
import { createConnection } from 'node:net';
import { field, framed } from '../overload/ports.ts';
import { type Caller, HOST, userOf } from './caller.ts';

const FRAME = { data: 0, headers: 1, reset: 3, settings: 4, window: 8 };
const FLAG = { endStream: 1, endHeaders: 4 };
const HEAD_BYTES = 9;

export function grpcSend(tenant: string, body: Buffer): Buffer {
  const { username, password } = userOf(tenant);
  const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const signature = createHmac('sha1', password).update(time).digest('hex');
  const headers = Object.entries({
    ':method': 'POST',
    ':scheme': 'http',
    ':path': '/apache.rocketmq.v2.MessagingService/SendMessage',
    'content-type': 'application/grpc',
    'x-mq-client-id': tenant,
    'x-mq-date-time': time,
    authorization: `MQv2-HMAC-SHA1 Credential=${username}, SignedHeaders=x-mq-date-time, Signature=${signature}`,
  }).map((pair) => `\0${pair.map((text) => String.fromCharCode(text.length) + text).join('')}`);
  const topic = field(1, field(2, `${tenant}-orders`));
  const message = field(1, topic, field(3, field(3, 'ID'), field(6, 1)), field(4, body));
  return Buffer.concat([
    frameOf(FRAME.headers, FLAG.endHeaders, Buffer.from(headers.join(''))),
    frameOf(FRAME.data, FLAG.endStream, framed(message)),
  ]);
}

export function connectGrpc(port: number, onAnswers: (headers: string[]) => void): Caller {
  const socket = createConnection({ host: HOST, port, noDelay: true });
  const succeeded = new Set<number>();
  let rest: Buffer = Buffer.alloc(0);
  let streamId = -1;
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  socket.write(frameOf(FRAME.settings, 0, Buffer.alloc(0)));
  socket.write(frameOf(FRAME.window, 0, Buffer.from([0x70, 0, 0, 0])));
  socket.on('error', () => socket.destroy());
  socket.on('data', (bytes: Buffer) => {
    const answers: string[] = [];
    rest = Buffer.concat([rest, bytes]);
    while (rest.length >= HEAD_BYTES && rest.length >= HEAD_BYTES + rest.readUIntBE(0, 3)) {
      const frame = rest.subarray(0, HEAD_BYTES + rest.readUIntBE(0, 3));
      const [type, flags, id] = [frame[3], frame.readUInt8(4), (frame.readInt32BE(5) + 1) / 2];
      if (type === FRAME.data && frame.includes('\x12\x02OK')) succeeded.add(id);
      if (type === FRAME.reset || (type === FRAME.headers && (flags & FLAG.endStream) !== 0)) {
        answers.push(`"code":${succeeded.delete(id) ? 0 : 1},"opaque":${id}`);
      }
      rest = rest.subarray(frame.length);
    }
    if (answers.length > 0) onAnswers(answers);
  });
  const write = (calls: readonly Buffer[]): void => {
    const bytes = Buffer.concat(calls);
    for (let at = 0; at < bytes.length; at += HEAD_BYTES + bytes.readUIntBE(at, 3)) {
      if (bytes[at + 3] === FRAME.headers) streamId += 2;
      bytes.writeInt32BE(streamId, at + 5);
    }
    socket.write(bytes);
  };
  return { socket, write };
}

function frameOf(type: number, flags: number, payload: Buffer): Buffer {
  const head = Buffer.from([0, 0, 0, type, flags, 0, 0, 0, 0]);
  head.writeUIntBE(payload.length, 0, 3);
  return Buffer.concat([head, payload]);
}
