/**
 * The producers that brokers know from heartbeats. A gRPC producer sends heartbeats (through its proxy)
 * only for transactional topics, and uses the topic's name as its group.
 *
 * Brokers do not know which topics a producer sends to. But the newest messages of a topic contain the
 * addresses of their senders, including producers that send no heartbeats.
 */
import type { ConnectedProducer } from '../../client/mod.ts';
import { PROPERTY } from '../../protocol/mod.ts';
import { askMasters, deadlineAfter, type Gap } from '../brokers/answering-masters.ts';
import { type BrokerProcess, requireBrokers } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import { requireRoute } from '../topics/description.ts';

const ANSWER_MS_MAX = 2500;
/** How many recently written queues are sampled on each master, and how many messages per queue. */
const SAMPLE = { queues: 8, messages: 8 };
/** The producer group that every Java client creates for internal use. */
const INTERNAL_GROUP = 'CLIENT_INNER_PRODUCER';

export interface ProducerQuery {
  /** If set, lists only the producers that have sent one of the newest messages of this topic. */
  readonly topic?: string | undefined;
}

export interface ProducerList {
  /** Sorted by group and client id. */
  readonly producers: readonly ProducerSummary[];
  /** The senders of the topic's newest messages, latest first. Empty if no topic was given. */
  readonly senders: readonly RecentSender[];
  readonly gaps: readonly Gap[];
}

export interface ProducerSummary {
  readonly group: string;
  readonly clientId: string;
  /** The `host:port` of the producer's connection to the first of `brokerNames`. */
  readonly address: string;
  readonly language: string;
  readonly version: number;
  readonly brokerNames: readonly string[];
  readonly lastSeenTimestamp: number | null;
}

export interface RecentSender {
  /** The `host:port` of a connection, or the host name that a gRPC client reports. */
  readonly host: string;
  readonly lastStoreTimestamp: number;
}

export async function listProducers(
  connection: Connection,
  { topic }: ProducerQuery = {},
): Promise<ProducerList> {
  const all = await requireBrokers(connection, {});
  const route =
    topic === undefined
      ? undefined
      : await requireRoute(connection, topic, 'list the producers of');
  const brokers = all.filter(
    ({ brokerName }) => route?.brokers.some((one) => one.brokerName === brokerName) ?? true,
  );
  using deadline = deadlineAfter(connection.runtime.clock, ANSWER_MS_MAX);
  const { answers, gaps } = await askMasters(brokers, deadline.attempt, async (master) => {
    const [connected, senders] = await Promise.all([
      connection.inspector.groups.producers(master.address),
      topic === undefined ? [] : readSenders(connection, master, topic),
    ]);
    const hosts = new Set(senders.map(({ host }) => host));
    const producers = connected
      .filter(({ group }) => group !== INTERNAL_GROUP)
      .filter(({ address, group }) => topic === undefined || group === topic || hosts.has(address))
      .map((producer) => ({ ...producer, brokerName: master.brokerName }));
    return { producers, senders };
  });
  const senders = answers
    .flatMap((answer) => answer.senders)
    .toSorted((left, right) => right.lastStoreTimestamp - left.lastStoreTimestamp);
  return {
    producers: summarise(answers.flatMap(({ producers }) => producers)),
    senders: [...Map.groupBy(senders, ({ host }) => host).values()].flatMap((it) => it.slice(0, 1)),
    gaps,
  };
}

async function readSenders(
  { direct, inspector }: Connection,
  { address }: BrokerProcess,
  topic: string,
): Promise<RecentSender[]> {
  const queues = ((await direct.findTopicStatus(address, topic)) ?? [])
    .toSorted((left, right) => right.lastUpdateTimestamp - left.lastUpdateTimestamp)
    .slice(0, SAMPLE.queues);
  const senders: RecentSender[] = [];
  // Reads one queue at a time, because the answers include the message bodies.
  for (const queue of queues) {
    const from = Math.max(queue.offsetMin, queue.offsetMax - SAMPLE.messages);
    for await (const it of inspector.messages(address, queue, { from, to: queue.offsetMax })) {
      const host = it.properties.get(PROPERTY.BORN_HOST) ?? it.bornHost;
      senders.push({ host, lastStoreTimestamp: it.storeTimestamp });
    }
  }
  return senders;
}

function summarise(
  connections: readonly (ConnectedProducer & { readonly brokerName: string })[],
): ProducerSummary[] {
  const byProducer = Map.groupBy(connections, ({ group, clientId }) => `${group} ${clientId}`);
  return [...byProducer]
    .toSorted(([left], [right]) => left.localeCompare(right))
    .flatMap(([, own]) =>
      own.slice(0, 1).map(({ group, clientId, address, language, version }) => ({
        group,
        clientId,
        address,
        language,
        version,
        brokerNames: [...new Set(own.map(({ brokerName }) => brokerName))],
        lastSeenTimestamp: Math.max(...own.map((it) => it.lastSeenTimestamp)) || null,
      })),
    );
}
