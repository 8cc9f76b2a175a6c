/** Consumers of each kind with default options. They try again after each error, as real ones do. */
import { Consumer, PopConsumer, Reader } from '../../../client/mod.ts';
import { codeName } from '../../../proxy/mod.ts';
import { type Runtime, sleep } from '../../../runtime/mod.ts';
import { ApiClient } from './api-client.ts';
import { GrpcClient } from './grpc-client.ts';

export interface Consuming {
  readonly runtime: Runtime;
  readonly nameServers: string;
  /** The host of a proxy. */
  readonly proxy: string;
  readonly brokerNames: readonly string[];
  readonly topic: string;
  readonly group: string;
  /** A part of the client id. */
  readonly label: string;
  readonly onBody: (body: string) => void;
}

const PORTS = { grpc: 8081, remoting: 8080 };
const RETRY_MS = 1000;
const POLL_MS = 20_000;

export const defaultConsumers = {
  HTTP: receiveByHttp,
  /** Has one receive open at each broker group. */
  'gRPC push': (it) => Promise.all(it.brokerNames.map((name) => receiveByGrpc(it, [name]))),
  /** Asks one broker group after the other. */
  'gRPC simple': (it) => receiveByGrpc(it, it.brokerNames),
  pull: (it) => Consumer.start(it.runtime, optionsOf(it)),
  'ordered pull': (it) => Consumer.start(it.runtime, { ...optionsOf(it), ordered: true }),
  broadcast: (it) =>
    Consumer.start(it.runtime, { ...optionsOf(it), assignment: 'all', offsets: new Map() }),
  'pull through a proxy': (it) =>
    Consumer.start(it.runtime, { ...optionsOf(it), nameServers: `${it.proxy}:${PORTS.remoting}` }),
  POP: (it) => PopConsumer.start(it.runtime, optionsOf(it)),
  reader: (it) => Reader.start(it.runtime, { ...optionsOf(it), topic: it.topic }),
} satisfies Record<string, (consuming: Consuming) => Promise<unknown>>;

export type ConsumerKind = keyof typeof defaultConsumers;

async function receiveByHttp({ runtime, proxy, topic, group, label, onBody }: Consuming) {
  const api = await ApiClient.connect(runtime, { host: proxy, port: PORTS.grpc });
  while (!api.isGone) {
    const query = { max: 32, consumer: label };
    const response = await api.call('receive', { topic, group, query });
    if (response.status !== 200) {
      await sleep(runtime.clock, RETRY_MS);
      continue;
    }
    const { messages } = response.json<{ messages: { body: string; receiptHandle: string }[] }>();
    for (const { body } of messages) onBody(body);
    const receiptHandles = messages.map(({ receiptHandle }) => receiptHandle);
    if (messages.length === 0) continue;
    await api.call('acknowledge', { topic, group, body: { receiptHandles } });
  }
}

async function receiveByGrpc(consuming: Consuming, brokerNames: readonly string[]) {
  const { runtime, proxy, label, onBody } = consuming;
  const client = await GrpcClient.connect(runtime, { host: proxy, port: PORTS.grpc }, label);
  const topic = { name: consuming.topic };
  const group = { name: consuming.group };
  const usual = { group, batchSize: 32, invisibleDuration: 60_000, longPollingTimeout: POLL_MS };
  for (let turn = 0; !client.isGone; turn++) {
    const messageQueue = { topic, broker: { name: brokerNames[turn % brokerNames.length] ?? '' } };
    const call = client.open('ReceiveMessage', { ...usual, messageQueue }, POLL_MS + 3000);
    const responses = await call.ended;
    const messages = responses.flatMap(({ message }) => message ?? []);
    for (const { body } of messages) onBody(body.toString());
    const entries = messages.map(({ systemProperties }) => systemProperties);
    if (entries.length > 0) void client.call('AckMessage', { group, topic, entries });
    const status = codeName(responses[0]?.status.code ?? 0);
    if (status !== 'OK' && status !== 'MESSAGE_NOT_FOUND') await sleep(runtime.clock, RETRY_MS);
  }
}

function optionsOf({ nameServers, topic, group, label, onBody }: Consuming) {
  const onMessage = ({ body }: { readonly body: Buffer }): void => onBody(body.toString());
  return { nameServers, group, label, subscriptions: { [topic]: '*' }, onMessage };
}
