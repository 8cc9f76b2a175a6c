/** The clients of a soak. All use TLS, and sign in as a user that has only the rules it needs. */
import { request } from 'node:https';
import { json } from 'node:stream/consumers';
import { Admin, DirectAdmin, type Log, Producer, TransactionProducer } from '../../client/mod.ts';
import { ADMIN } from '../cluster/spec.ts';
import type { Write } from '../history/events.ts';

const USER = { accessKey: 'shop', secretKey: 'password-of-shop' };
const HTTP_TIMEOUT_MS = 5000;
export const QUEUES = 4;
/** An acknowledged message must come within this time after it was due. */
export const DELIVERY_MS_MAX = 90_000;

/** A consumer fails with this error to get a retry. */
export const ON_PURPOSE = new Error('This consumer fails on purpose');

const warn: Log['warn'] = (sentence, { error = '' } = {}) => {
  if (error === ON_PURPOSE) return;
  console.log(`${new Date().toISOString()} ${sentence}: ${String(error)}`);
};
const log: Log = { info: () => undefined, warn, error: warn, with: () => log };

export interface Addresses {
  readonly nameServer: string;
  /** The remoting ports, which serve HTTP too. */
  readonly proxies: readonly string[];
  /** The certificate that has signed those of the servers. */
  readonly authority: string;
}

type Attributes = Readonly<Record<string, string>>;

/** A topic, and the group of the same name that consumes it. */
export interface Subject {
  readonly ofTopic?: Attributes;
  readonly ofGroup?: Attributes;
}

export class Clients {
  readonly write: Write;
  readonly #addresses: Addresses;
  readonly direct;
  readonly proxied;
  readonly producer: Producer;
  readonly proxiedProducer: Producer;
  readonly #transactionProducers = new Map<string, Promise<TransactionProducer>>();
  #requests = 0;

  constructor(addresses: Addresses, write: Write) {
    this.write = write;
    this.#addresses = addresses;
    const tls = { trusted: addresses.authority };
    this.direct = { nameServers: addresses.nameServer, tls, credentials: USER, log };
    this.proxied = { ...this.direct, nameServers: addresses.proxies };
    this.producer = Producer.start(this.direct);
    this.proxiedProducer = Producer.start(this.proxied);
  }

  /** Creates the topics, their groups and the user. */
  async prepare(subjects: Readonly<Record<string, Subject>>): Promise<void> {
    const asAdmin = { ...this.direct, credentials: ADMIN, requestTimeoutMs: 30_000 };
    await using admin = Admin.start(asAdmin);
    const resources = ['Group:TOOLS_CONSUMER'];
    let masters: string[] = [];
    for (const [name, { ofTopic = {}, ofGroup = {} }] of Object.entries(subjects)) {
      const put = (topic: string, queues: number, attributes: Attributes = {}) =>
        admin.putTopic({ topic, readQueues: queues, writeQueues: queues, attributes });
      masters = await put(name, QUEUES, ofTopic);
      await admin.putGroup({ group: name, attributes: ofGroup });
      // Consumers would find these topics only half a minute after their first message.
      for (const topic of [`%RETRY%${name}`, `%DLQ%${name}`]) await put(topic, 1);
      resources.push(`Topic:${name}`, `Group:${name}`, `Topic:%DLQ%${name}`);
    }
    const limits = { connectTimeoutMs: 30_000, callTimeoutMs: 30_000, connectionsMax: 1 };
    await using users = DirectAdmin.start({ ...limits, tls: asAdmin.tls, credentials: ADMIN });
    const entries = resources.map((resource) => {
      const actions = resource.startsWith('Topic:') ? ['Pub', 'Sub'] : ['Sub'];
      return { resource, actions, decision: 'Allow' };
    });
    const [master = ''] = masters;
    await users.createUser(master, USER.accessKey, { password: USER.secretKey });
    await users.putRules(master, USER.accessKey, [{ entries }]);
  }

  /** The producer for a topic whose transactions all end in the same way. */
  transactionProducer(topic: string, decision: 'commit' | 'rollback') {
    const options = { ...this.direct, group: topic, topics: [topic], checker: () => decision };
    const producer = this.#transactionProducers.get(topic) ?? TransactionProducer.start(options);
    this.#transactionProducers.set(topic, producer);
    return producer;
  }

  /** An HTTP request to the next proxy. Rejects unless its status is 200. */
  post(path: string, body = ''): Promise<unknown> {
    const { authority, proxies } = this.#addresses;
    const url = `https://${proxies[this.#requests++ % proxies.length] ?? ''}/v1/topics/${path}`;
    const auth = `${USER.accessKey}:${USER.secretKey}`;
    const signal = AbortSignal.timeout(HTTP_TIMEOUT_MS);
    return new Promise((resolve, reject) => {
      const sent = request(url, { method: 'POST', ca: authority, auth, signal }, (response) => {
        const refuse = (answer: unknown) => reject(new Error(JSON.stringify(answer)));
        json(response).then(response.statusCode === 200 ? resolve : refuse, reject);
      });
      sent.on('error', reject).end(body);
    });
  }
}
