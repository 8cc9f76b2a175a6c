/** The methods are called directly, without a connection. */
import {
  loadFileDescriptorSetFromBuffer,
  loadSync,
  type ServiceDefinition,
} from '@grpc/proto-loader';
import { expect, test } from 'vitest';
import type { Call, Method } from '../../network/grpc/mod.ts';
import { WireWriter } from '../../protocol/mod.ts';
import { calls, SERVICE_NAME } from '../api/calls.ts';
import { bytes, message, repeated } from '../api/protobuf.ts';
import { Health } from './health.ts';
import { reflectionMethods } from './reflection.ts';

/** What the call gets: the bytes of each message, then the status. */
function open(method: Method | undefined, field: number, text: string): (Buffer | number)[] {
  const got: (Buffer | number)[] = [];
  const call: Partial<Call> = {
    write: (buffer, start, end) => void got.push(Buffer.from(buffer.subarray(start, end))),
    end: (status = 0) => void got.push(status),
  };
  const request = Buffer.from([8 * field + 2, text.length, ...Buffer.from(text)]);
  method?.onMessage(call as Call, request, 0, request.length);
  return got;
}

test('a proxy is serving from its first contact until it stops', () => {
  const health = new Health();
  const ask = (name: string, service = '') =>
    open(health.methods.get(`/grpc.health.v1.Health/${name}`), 1, service);
  const [serving, notServing, unknown] = [1, 2, 3].map((status) => Buffer.of(8, status));
  const watches = [ask('Watch', SERVICE_NAME), ask('Watch', 'other')];
  expect(ask('Check')).toEqual([notServing, 0]);
  health.start();
  expect([ask('Check'), ask('Check', 'other')]).toEqual([[serving, 0], [5]]);
  health.stop();
  health.start();
  expect(ask('Check')).toEqual([notServing, 0]);
  expect(watches).toEqual([
    [notServing, serving, notServing, 0],
    [unknown, 0],
  ]);
});

const reflect = (field: number, text: string) =>
  open(reflectionMethods()[0]?.[1], field, text)[0] as Buffer;

test('reflection lists the services, and knows no other symbol', () => {
  expect(reflect(7, '').toString()).toMatch(/MessagingService.*grpc.health.v1.Health$/s);
  expect(reflect(4, `${SERVICE_NAME}s`).toString()).toContain('Cannot find');
});

test('a tool that knows only the reflection talks as the official schema does', () => {
  const fileSet = message({ files: [1, repeated(bytes)] });
  const { found } = message({ found: [4, fileSet] }).decode(
    reflect(4, `${SERVICE_NAME}.Heartbeat`),
  );
  const writer = new WireWriter();
  fileSet.encode(writer, found);
  const options = { longs: Number };
  const includeDirs = ['node_modules/rocketmq-client-nodejs/proto'];
  const [reflected, official] = [
    loadFileDescriptorSetFromBuffer(writer.buffer.subarray(0, writer.at), options),
    loadSync('apache/rocketmq/v2/service.proto', { ...options, includeDirs }),
  ].map((all) => all[SERVICE_NAME]) as [ServiceDefinition, ServiceDefinition];
  for (const name of Object.keys(calls)) {
    const { path, requestStream, responseStream } = official[name] ?? {};
    expect(reflected[name]).toMatchObject({ path, requestStream, responseStream });
  }
  const request = { group: { name: 'g' }, messageQueue: { id: -1, topic: { name: 't' } } };
  const sent = reflected['ReceiveMessage']?.requestSerialize({
    ...request,
    message_queue: request.messageQueue,
    long_polling_timeout: { seconds: 5 },
  });
  expect(official['ReceiveMessage']?.requestDeserialize(sent as Buffer)).toEqual({
    ...request,
    longPollingTimeout: { seconds: 5 },
  });
});
