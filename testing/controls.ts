/**
 * The controls of a test cluster over HTTP, for tests in other languages. Their URL holds a secret, so
 * that other users of the machine and web pages cannot use them.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ReceivedMessage } from '../client/mod.ts';
import { CommandError, type ExitName, exitNameOf, explain } from '../runtime/command/mod.ts';
import type { TestCluster } from './test-cluster.ts';

export interface Controls {
  readonly url: string;
  /** Resolves when `POST /stop` has been answered. The cluster is closed then. */
  readonly stopped: Promise<void>;
  close(): void;
}

interface Control {
  /** The only parameter that the query may have. */
  readonly parameter?: string;
  readonly run: (
    cluster: TestCluster,
    value: string | undefined,
  ) => Promise<ReceivedMessage[] | void>;
}

const STOP = 'POST /stop';

const CONTROLS: Readonly<Record<string, Control>> = {
  'POST /advance': {
    parameter: 'by',
    run: (cluster, by = 'nothing') => cluster.advance(/^\d+$/.test(by) ? Number(by) : by),
  },
  'POST /kill-broker': { run: (cluster) => cluster.killBroker() },
  'POST /start-broker': { run: (cluster) => cluster.startBroker() },
  'POST /lose-answer': {
    parameter: 'topic',
    run: (cluster, topic) => cluster.loseAnswer(topic === undefined ? {} : { topic }),
  },
  'GET /messages': { parameter: 'topic', run: (cluster, topic = '') => cluster.messages(topic) },
  'GET /dead-letters': {
    parameter: 'group',
    run: (cluster, group = '') => cluster.deadLetters(group),
  },
  [STOP]: { run: (cluster) => cluster.close() },
};

const STATUSES: Partial<Record<ExitName, number>> = { Usage: 400, NotFound: 404, Refused: 409 };

export async function serveControls(cluster: TestCluster): Promise<Controls> {
  const prefix = `/${randomUUID()}`;
  const stopped = Promise.withResolvers<void>();
  const server = createServer((request, response) => {
    const answer = (status: number, body: object): void => {
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    };
    request.resume();
    runControl(cluster, request, prefix).then(
      ({ name, messages }) => {
        if (name === STOP) response.once('close', stopped.resolve);
        answer(200, messages ? { messages: messages.map(jsonOf) } : {});
      },
      (error: unknown) => answer(STATUSES[exitNameOf(error)] ?? 500, { error: explain(error) }),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { address, port } = server.address() as AddressInfo;
  return {
    url: `http://${address}:${port}${prefix}`,
    stopped: stopped.promise,
    close: () => server.close().closeAllConnections(),
  };
}

async function runControl(
  cluster: TestCluster,
  { method, url = '' }: IncomingMessage,
  prefix: string,
) {
  const [path = '', search] = url.split('?');
  const name = `${method} ${path.slice(prefix.length)}`;
  const control = path.startsWith(prefix) ? CONTROLS[name] : undefined;
  if (control === undefined) {
    const names = Object.keys(CONTROLS).join(', ');
    throw new CommandError('NotFound', `There is no such control: below controlUrl are ${names}`);
  }
  const { parameter = '', run } = control;
  const query = new URLSearchParams(search);
  const other = query.keys().find((key) => key !== parameter);
  if (other !== undefined) throw new CommandError('Usage', `${name} has no parameter "${other}"`);
  return { name, messages: await run(cluster, query.get(parameter) ?? undefined) };
}

function jsonOf({ body, properties, ...rest }: ReceivedMessage): object {
  return {
    ...rest,
    body: body.toString(),
    bodyBase64: body.toString('base64'),
    properties: Object.fromEntries(properties),
  };
}
