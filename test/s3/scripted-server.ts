/** A server on loopback that answers as a test says, and a bucket that talks to it. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import {
  createServer as createPlainServer,
  type IncomingMessage,
  type ServerResponse,
} from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { type Bucket, type BucketSettings, openBucket } from '../../network/bucket/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { authority, serverCertificate, serverKey } from '../fakes/certificates.ts';

export type Answer = (response: ServerResponse, request: IncomingMessage, body: Buffer) => void;

export const refuse =
  (status: number, code: string): Answer =>
  (response) =>
    response.writeHead(status).end(`<Error><Code>${code}</Code><Key>the-key</Key></Error>`);
export const refuseAsAgent =
  (code: string): Answer =>
  (response) =>
    response.writeHead(400).end(`[0a-1b]: (${code}): not for the-key, fault: client\n`);
export const accept =
  (body = ''): Answer =>
  (response) =>
    response.end(body);
export const take: Answer = (response, _request, body) =>
  response.writeHead(200, { etag: `"${createHash('md5').update(body).digest('hex')}"` }).end();
export const part =
  (range: string, body: string): Answer =>
  (response) =>
    response.writeHead(206, { 'content-range': `bytes ${range}` }).end(body);
/** Writes the bytes as they are, and ends the connection. */
export const raw =
  (text: string): Answer =>
  (response) =>
    response.socket?.end(`HTTP/1.1 ${text}`);

/** Gives the answers in their order, and the last one again. Pauses between attempts take no time. */
export async function serve(...answers: readonly Answer[]) {
  const requests: { request: IncomingMessage; body: Buffer }[] = [];
  const answer = (request: IncomingMessage, response: ServerResponse): void => {
    void buffer(request).then((body) => {
      requests.push({ request, body });
      answers[Math.min(requests.length, answers.length) - 1]?.(response, request, body);
    });
  };
  const secure = createServer({ cert: serverCertificate, key: serverKey }, answer);
  const plain = createPlainServer(answer);
  for (const server of [secure, plain]) await once(server.listen(0, '127.0.0.1'), 'listening');
  const portFor = (port: number) => ((port === 80 ? plain : secure).address() as AddressInfo).port;
  const folder = mkdtempSync(`${tmpdir()}/gantry-bucket-`);
  onTestFinished(() => {
    for (const server of [secure, plain]) server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  });
  writeFileSync(`${folder}/AWS_ACCESS_KEY_ID`, 'the-key\n');
  writeFileSync(`${folder}/AWS_SECRET_ACCESS_KEY`, 'the-secret\n');
  writeFileSync(`${folder}/ca.crt`, authority);
  const real = nodeRuntime();
  const watches = new Set<() => void>();
  const time = { nowMs: 0, pauseMs: 0, onPause: (_delayMs: number): void => undefined };
  const runtime: Runtime = {
    ...real,
    clock: {
      ...real.clock,
      wallMs: () => time.nowMs,
      after: (delayMs, run) => {
        time.onPause(delayMs);
        return real.clock.after(time.pauseMs, run);
      },
      every: (_periodMs, run) => {
        watches.add(run);
        return { cancel: () => void watches.delete(run) };
      },
    },
    network: {
      ...real.network,
      findProxyAgent: undefined,
      dial: ({ port }, ...rest) =>
        real.network.dial({ host: '127.0.0.1', port: portFor(port) }, ...rest),
    },
  };
  const usual = { endpoint: 'https://localhost', bucket: 'mq', prefix: '/a//b/', region: 'here' };
  const files = { credentialsPath: folder, trustCertPath: `${folder}/ca.crt` };
  return {
    log: real.log,
    requests,
    plain,
    folder,
    time,
    sessions: () =>
      requests.flatMap(({ request }) => request.headers['x-amz-security-token'] ?? []),
    /** A tick is half a second. */
    staySilent: (ticks = 121) => {
      for (let tick = 0; tick < ticks; tick++) watches.forEach((run) => run());
    },
    open: (more: Partial<BucketSettings> = {}, signal?: AbortSignal) =>
      openBucket(runtime, { ...usual, ...files, isVirtualHost: false, ...more }, signal),
  };
}

export async function listAll(bucket: Bucket) {
  const pages = [];
  for await (const page of bucket.list('log/')) pages.push(page);
  return pages;
}
