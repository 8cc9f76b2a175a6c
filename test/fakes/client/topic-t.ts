/** Shortcuts for the topic `T` and the group `g` on single simulated brokers. Clients pass a tap. */
import {
  Admin,
  Consumer,
  type ConsumerOptions,
  DirectAdmin,
  Producer,
  type ProducerOptions,
} from '../../../client/mod.ts';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  type DecodedRecord,
  decodeRecord,
  PERMISSION,
} from '../../../protocol/mod.ts';
import { serversOf } from '../../cluster/running-cluster.ts';
import { SimulatedCluster } from '../../simulation/clusters/simulated-cluster.ts';
import type { SimulatedServer } from '../../simulation/clusters/simulated-server.ts';
import { NAME_SERVER, singleBrokers } from '../../simulation/clusters/specs.ts';
import { SENDS, Tap } from '../../simulation/clusters/tap.ts';
import { sendHeader } from '../broker-world.ts';

export interface TopicOptions {
  /** By default one. */
  readonly brokers?: number;
  /** On each broker; by default one. */
  readonly queues?: number;
  readonly settings?: readonly string[];
  readonly producer?: Partial<ProducerOptions>;
}

export type TopicT = ReturnType<typeof shortcutsOf>;

/** With these settings and `slowDown`, a broker stores a message but cannot confirm that in time. */
export const HASTY_FLUSH = ['flushDiskType=SYNC_FLUSH', 'syncFlushTimeout=200'];
const LIMITS = { connectTimeoutMs: 1000, callTimeoutMs: 2000, connectionsMax: 4 };
/** A change of a topic reaches the name server in this time. */
const ROUTED_MS = 20;

export function withTopic(options: TopicOptions, body: (it: TopicT) => Promise<void>) {
  const { brokers = 1, settings } = options;
  return SimulatedCluster.run(singleBrokers(brokers, settings), async (cluster) => {
    const it = shortcutsOf(cluster, options);
    await it.setQueues();
    await body(it);
  });
}

/** The topic has one queue, with a message for each of `bodies`. */
export function withMessages(bodies: Iterable<string>, body: (it: TopicT) => Promise<void>) {
  return withTopic({}, async (it) => {
    for (const text of bodies) await it.producer.send({ topic: 'T', body: text });
    await body(it);
  });
}

/** The bodies that `send` gives its messages, from one number to before another, sorted as texts. */
export function numbered(first: number, end: number): string[] {
  return Array.from({ length: end - first }, (_, index) => `m${first + index}`).toSorted();
}

export function slowDown({ host: { diskFaults } }: SimulatedServer): void {
  diskFaults.syncUsMin = 600_000;
  diskFaults.syncUsMax = 600_000;
}

/** In the first file of the broker's log. */
export function storedOn({ broker: { store } }: SimulatedServer, topic = 'T'): DecodedRecord[] {
  const records: DecodedRecord[] = [];
  for (let offset = 0; offset < store.writtenEnd; offset += records.at(-1)?.size ?? 0) {
    records.push(decodeRecord(Buffer.from(store.findRecord(offset) ?? [])));
  }
  return records.filter((record) => record.topic === topic);
}

/** Stores a message while the broker has the IP address `ip`. Resolves with the id that names it. */
export async function storeAs({ cluster }: TopicT, server: SimulatedServer, ip: string) {
  server.restart([`brokerIP1=${ip}`]);
  await cluster.heal();
  await using client = new RemotingClient(cluster.runtime);
  const request = { header: sendHeader({ topic: 'T' }), body: Buffer.from('moved') };
  const { header } = await client.request(server.address, brokerRequests.SEND_MESSAGE, request);
  await server.stop();
  server.restart([`brokerIP1=${server.host.address}`]);
  await cluster.heal();
  return header.msgId;
}

function shortcutsOf(cluster: SimulatedCluster, options: TopicOptions) {
  const { queues = 1 } = options;
  const tap = new Tap(cluster.runtime);
  const { runtime } = tap;
  const nameServers = NAME_SERVER;
  const producer = Producer.start(runtime, { nameServers, ...options.producer });
  const admin = Admin.start(runtime, { nameServers });
  const direct = DirectAdmin.start(runtime, LIMITS);
  const brokers = serversOf(cluster, 'broker') as [SimulatedServer, SimulatedServer];
  const usual = { nameServers, group: 'g', subscriptions: { T: '*' }, startFrom: 'first' } as const;
  let sentCount = 0;
  return {
    cluster,
    tap,
    runtime,
    nameServers,
    brokers,
    producer,
    admin,
    direct,
    pass: (durationMs: number) => cluster.sleep(durationMs),
    setQueues: async (count = queues, topic = 'T') => {
      await admin.putTopic({ topic, readQueues: count, writeQueues: count });
      await cluster.sleep(ROUTED_MS);
    },
    /** Takes the queues of `T` from its readers, until `setQueues`. */
    hideQueues: async () => {
      await admin.putTopic({
        topic: 'T',
        readQueues: queues,
        writeQueues: queues,
        perm: PERMISSION.write,
      });
      await cluster.sleep(ROUTED_MS);
    },
    /**
     * The first broker lets a new group choose where it starts, as in a queue whose first messages are
     * old. In a young queue, it tells each new group to start at the first message.
     */
    ageQueues: () => tap.refuse(brokers[0], ['QUERY_CONSUMER_OFFSET'], 'OffsetNotFound'),
    /** The bodies are `m0`, `m1` and so on. */
    send: async (count: number, tags = 'A') => {
      for (let left = count; left > 0; left--) {
        await producer.send({ topic: 'T', body: `m${sentCount++}`, tags });
      }
    },
    consume: (more?: Partial<ConsumerOptions>) => Consumer.start(runtime, { ...usual, ...more }),
    stored: (topic = 'T') => brokers.flatMap((broker) => storedOn(broker, topic)),
    sendsTo: (broker: SimulatedServer) => tap.sentTo(broker, SENDS),
    /** The fields of each request with which a consumer has handed a message back. */
    handedBack: (broker = brokers[0]) =>
      tap.sentTo(broker, ['CONSUMER_SEND_MSG_BACK']).map(({ fields }) => fields),
    /** The offsets of all groups in the queues of `T`. */
    committed: async () => {
      const all = await Promise.all(brokers.map(({ address }) => direct.consumerOffsets(address)));
      return all.flat().flatMap(({ topic, offset }) => (topic === 'T' ? [offset] : []));
    },
  };
}
