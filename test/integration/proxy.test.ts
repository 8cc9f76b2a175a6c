/** Proxies as processes, called by grpc-js with the official definitions. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { loadSync, type ServiceDefinition } from '@grpc/proto-loader';
import { expect, test } from 'vitest';
import { Producer } from '../../client/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { memoryOf } from '../bench/machine.ts';
import { byLevel } from '../levels/level.ts';
import {
  gantry,
  optionFile,
  startBroker,
  startNameServer,
  startProxy,
} from '../processes/gantry.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';

const NAME_SERVER = '127.0.43.1:9876';
const HOST = '127.0.43.2';
const UPDATE_BROKER_CONFIG = 25;
const MIB = 1024 * 1024;
/** Every broker has a topic with the name of its cluster. */
const topic = { name: 'DefaultCluster' };

const service = loadSync('apache/rocketmq/v2/service.proto', {
  includeDirs: ['node_modules/rocketmq-client-nodejs/proto'],
  enums: String,
  longs: Number,
})['apache.rocketmq.v2.MessagingService'] as ServiceDefinition;

function methodOf(name: string): ServiceDefinition[string] {
  const other = service['Heartbeat'] as ServiceDefinition[string];
  return service[name] ?? { ...other, path: other.path.replace('Heartbeat', name) };
}

/** `call` has no deadline, and resolves with the name of the status in the body, or the number of gRPC's. */
function dial(port: number, security = credentials.createInsecure()) {
  const options = {
    'grpc.enable_http_proxy': 0,
    'grpc.ssl_target_name_override': 'proxy',
    'grpc.use_local_subchannel_pool': 1,
  };
  const client = new Client(`${HOST}:${port}`, security, options);
  const metadata = Metadata.fromHttp2Headers({ 'x-mq-client-id': 'test' });
  const call = (name: string, request: object): Promise<string | number> => {
    const { path, requestSerialize, responseDeserialize } = methodOf(name);
    const encode = (value: object): Buffer =>
      Buffer.isBuffer(value) ? value : requestSerialize(value);
    return new Promise((resolve) => {
      client.makeUnaryRequest(
        path,
        encode,
        responseDeserialize,
        request,
        metadata,
        (error, response) => {
          resolve(error?.code ?? (response as { status: { code: string } }).status.code);
        },
      );
    });
  };
  const send = (bytes: number) =>
    call('SendMessage', {
      messages: [{ topic, body: Buffer.alloc(bytes), systemProperties: { messageId: 'id' } }],
    });
  /** All responses of a call. */
  const read = <T>(name: string, request: object): Promise<T[]> => {
    const { path, requestSerialize: encode, responseDeserialize: decode } = methodOf(name);
    return client.makeServerStreamRequest(path, encode, decode, request, metadata).toArray();
  };
  return { call, read, send, [Symbol.dispose]: () => client.close() };
}

/** Returns the error code of the GOAWAY that answers these frames. */
async function goAwayAfter(hex: string): Promise<number> {
  const socket = connect(8081, HOST);
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  socket.write(`000000040000000000${hex}`, 'hex');
  await once(socket, 'close');
  let frames = Buffer.concat(chunks);
  while (frames.readUInt8(3) !== 7) frames = frames.subarray(9 + frames.readUIntBE(0, 3));
  return frames.readUInt32BE(13);
}

/** No official library makes these calls for an ordinary topic. `topic` must have two messages. */
async function expectPullAndSuspend({ call, read }: ReturnType<typeof dial>): Promise<void> {
  const endpoints = { addresses: [{ host: HOST }] };
  const [route] = await read<{ messageQueues: object[] }>('QueryRoute', { topic, endpoints });
  const own = { group: { name: 'pulling' }, messageQueue: route?.messageQueues[0] };
  const status = { code: 'OK' };
  expect(await read('PullMessage', { ...own, batchSize: 8 })).toMatchObject([
    { status },
    { message: { systemProperties: { messageId: 'id', queueOffset: 0 } } },
    { nextOffset: 1 },
  ]);
  expect(await call('GetOffset', own)).toBe('OFFSET_NOT_FOUND');
  expect(await call('UpdateOffset', { ...own, offset: 1 })).toBe('OK');
  expect(await read('GetOffset', own)).toMatchObject([{ status, offset: 1 }]);
  for (const place of [
    { queryOffsetPolicy: 'END' },
    { queryOffsetPolicy: 'TIMESTAMP', timestamp: { seconds: 2 ** 33 } },
  ]) {
    expect(await read('QueryOffset', { ...own, ...place })).toMatchObject([{ status, offset: 1 }]);
  }

  type Received = {
    message?: { systemProperties: { receiptHandle: string; deliveryAttempt: number } };
  };
  const group = { name: 'suspending' };
  const receive = async () => {
    const request = { ...own, group, batchSize: 8, invisibleDuration: { seconds: 600 } };
    return (await read<Received>('ReceiveMessage', request))[1]?.message?.systemProperties;
  };
  let received = await receive();
  for (const [suspend, attempt] of [
    [true, 1],
    [false, 2],
  ] as const) {
    const change = { group, topic, receiptHandle: received?.receiptHandle, suspend };
    expect(await call('ChangeInvisibleDuration', change)).toBe('OK');
    received = await receive();
    expect(received?.deliveryAttempt).toBe(attempt);
  }
}

test.each(['broker', 'proxy'])('gantry %s runs both roles in one process', async (role) => {
  using scratch = new Scratch();
  await using _nameServer = await startNameServer(NAME_SERVER, scratch.path);
  const brokerFile = optionFile(`${scratch.path}/broker.conf`, {
    bindAddress: HOST,
    storePathRootDir: `${scratch.path}/store`,
  });
  const proxyFile = `${scratch.path}/rmq-proxy.json`;
  writeFileSync(
    proxyFile,
    JSON.stringify({ proxyMode: 'local', brokerConfigPath: brokerFile, namesrvAddr: NAME_SERVER }),
  );
  const words =
    role === 'proxy'
      ? ['-c', proxyFile]
      : ['-c', brokerFile, '--enable-proxy', `namesrvAddr=${NAME_SERVER}`];
  await using both = gantry([role, ...words, 'grpcServerPort=9081']);
  await both.seen(/"Ready"/);
  using secure = dial(9081, credentials.createSsl(null, null, null, { rejectUnauthorized: false }));
  using plain = dial(8080);
  await expect.poll(() => secure.send(10), { timeout: 10_000 }).toBe('OK');
  expect(await plain.send(10)).toBe('OK');
  await expectPullAndSuspend(plain);
  const metrics = await (await fetch(`http://${HOST}:8090/metrics`)).text();
  expect(metrics).toMatch(/rocketmq_proxy_up\{.*proxy_mode="local".*\} 1/);
  expect(metrics).toContain('rocketmq_messages_in_total');
  expect(await both.stop()).toMatchObject({ code: 0 });
});

test('a proxy in the process of a broker checks its clients as that broker does', async () => {
  using scratch = new Scratch();
  await using _nameServer = await startNameServer(NAME_SERVER, scratch.path);
  const brokerFile = optionFile(`${scratch.path}/broker.conf`, {
    bindAddress: HOST,
    namesrvAddr: NAME_SERVER,
    storePathRootDir: `${scratch.path}/store`,
    authenticationEnabled: true,
    accessLogOnly: true,
    initAuthenticationUser: '{"username":"admin","password":"text"}',
  });
  await using both = gantry(['broker', '-c', brokerFile, '--enable-proxy']);
  await both.seen(/"Ready"/);
  using client = dial(8080);
  await expect.poll(() => client.send(10), { timeout: 10_000 }).toBe('OK');
  using wire = await Wire.connect(`${HOST}:10911`);
  await wire.success({ code: UPDATE_BROKER_CONFIG, body: Buffer.from('accessLogOnly=false') });
  expect(await client.send(10)).toBe('UNAUTHORIZED');
  // No user of the servers is set, and still the proxy gets passwords and is served.
  const admin = { accessKey: 'admin', secretKey: 'text' };
  await using producer = Producer.start(nodeRuntime(), {
    nameServers: `${HOST}:8080`,
    credentials: admin,
  });
  await producer.send({ topic: 'signed', body: 'a' });
});

test('bad input gets the right code, again and again, and memory does not grow', {
  timeout: 600_000,
}, async () => {
  using scratch = new Scratch();
  const folder = scratch.path;
  await using _nameServer = await startNameServer(NAME_SERVER, folder);
  await using broker = await startBroker({
    address: '127.0.43.3:10911',
    folder,
    nameServer: NAME_SERVER,
  });
  await broker.process.seen(/"Ready"/);
  const options = { grpcMaxInboundMessageSize: 5 * MIB };
  await using proxy = await startProxy({
    address: `${HOST}:8081`,
    folder,
    nameServers: NAME_SERVER,
    options,
  });
  using client = dial(8081);
  const rounds = byLevel({ quick: 45, gate: 90, search: 1500 });
  const usedMiB: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const codes = await Promise.all([
      client.call('Unknown', {}),
      client.call('SendMessage', Buffer.from('{"json": true}')),
      client.call('AckMessage', Buffer.alloc(MIB + 1)),
      client.call('AckMessage', {
        topic,
        group: { name: `g${round}` },
        entries: [{ receiptHandle: 'x' }],
      }),
      client.send(4 * MIB + 1),
      client.send(5 * MIB),
      // Data without a stream, a frame that is too large, a header that is not in the table.
      ...['00000100000000000000', 'ffffff000000000001', '000001010400000001fe'].map(goAwayAfter),
    ]);
    expect(codes).toEqual([
      12,
      'BAD_REQUEST',
      'PAYLOAD_TOO_LARGE',
      'INVALID_RECEIPT_HANDLE',
      'MESSAGE_BODY_TOO_LARGE',
      8,
      1,
      6,
      9,
    ]);
    usedMiB.push(memoryOf(proxy.pid).anonymousMiB);
  }
  const [middle = 0, last = 0] = [1, 2].map((third) =>
    Math.min(...usedMiB.slice((third * rounds) / 3, ((third + 1) * rounds) / 3)),
  );
  console.info(
    `Memory after ${rounds} rounds: ${Math.round(last)} MiB; a third earlier: ${Math.round(middle)} MiB`,
  );
  // Keeping one large message of each round would add 120 MiB.
  expect(last - middle).toBeLessThan(90);
  expect(await client.send(4 * MIB)).toBe('OK');
});
