/** Finds the copies that brokers store of a message. All copies have the message's id. */
import { hash } from 'node:crypto';
import { type ReceivedMessage, RemoteRefusal } from '../../client/mod.ts';
import {
  formatProperties,
  HALF_TOPIC,
  PROPERTY,
  SCHEDULE_TOPIC,
  TIMER_TOPIC,
  TRANSACTION_EXPIRED_TOPIC,
} from '../../protocol/mod.ts';
import { AdminError } from '../admin-error.ts';
import type { Gap } from '../brokers/answering-masters.ts';
import { type BrokerProcess, requireBrokers } from '../brokers/selection.ts';
import type { Connection } from '../connection.ts';
import { withPlainBody } from './bodies.ts';
import { byStoreTime } from './list.ts';

/** A broker answers a search with the newest hits, and stops before it would exceed these limits. */
const ANSWER_MAX = { messages: 32, bytes: 8 * 2 ** 20 };
/** The default `maxMessageSize`, plus the parts of a record besides its body. */
const RECORD_BYTES_MAX = 4 * 2 ** 20 + 2 ** 16;
/** The topics in which a broker keeps a message before it reaches its own topic. */
export const HOLDING_TOPICS = new Set([
  HALF_TOPIC,
  SCHEDULE_TOPIC,
  TIMER_TOPIC,
  TRANSACTION_EXPIRED_TOPIC,
]);

type Sought = Pick<ReceivedMessage, 'messageId'>;

export interface SearchedCluster {
  readonly masters: readonly BrokerProcess[];
  /** The broker groups without a master. */
  readonly gaps: readonly Gap[];
}

export interface Copies {
  /** Sorted by store time. */
  readonly all: readonly ReceivedMessage[];
  /** Whether a broker may have more copies. */
  readonly isCut: boolean;
}

export async function lookUpCluster(connection: Connection): Promise<SearchedCluster> {
  const brokers = await requireBrokers(connection, {});
  const masters = brokers.filter(({ brokerId }) => brokerId === 0);
  const names = new Set(brokers.map(({ brokerName }) => brokerName));
  for (const { brokerName } of masters) names.delete(brokerName);
  return {
    masters,
    gaps: Array.from(names, (brokerName) => ({ brokerName, error: 'it has no master' })),
  };
}

export function requireMasterOf(
  { masters }: SearchedCluster,
  { brokerName }: ReceivedMessage,
): BrokerProcess {
  const master = masters.find((one) => one.brokerName === brokerName);
  if (master !== undefined) return master;
  throw new AdminError('NoMaster', `Broker ${brokerName} has no master now`);
}

/** The topic that a copy is in, or that it will be delivered to. */
export function targetOf({ properties, topic }: ReceivedMessage): string {
  return HOLDING_TOPICS.has(topic) ? (properties.get(PROPERTY.REAL_TOPIC) ?? topic) : topic;
}

/** A client can give its message any id, so copies for topics that are not visible are left out. */
export async function searchCopies(
  { inspector, isVisible }: Connection,
  masters: readonly BrokerProcess[],
  topics: readonly string[],
  { messageId }: Sought,
): Promise<Copies> {
  const found = await Promise.all(
    masters.flatMap((master) =>
      topics.map((topic) => inspector.findCopies(master, topic, messageId)),
    ),
  );
  const isShown = (copy: ReceivedMessage): boolean => isVisible?.(targetOf(copy)) !== false;
  return joined(found.map((all) => ({ all: all.filter(isShown), isCut: mayBeCut(all) })));
}

/** Whether a broker may have left hits out of this answer to a search by id or key. */
export function mayBeCut(hits: readonly ReceivedMessage[]): boolean {
  let bytes = RECORD_BYTES_MAX;
  for (const { body, properties } of hits) {
    bytes += body.length + Buffer.byteLength(formatProperties(properties));
  }
  return hits.length >= ANSWER_MAX.messages || bytes > ANSWER_MAX.bytes;
}

/** For topics that a broker may not have, or that the user may not read. */
export async function searchIfAllowed(
  connection: Connection,
  masters: readonly BrokerProcess[],
  topics: readonly string[],
  sought: Sought,
): Promise<Copies> {
  const search = (master: BrokerProcess, topic: string): Promise<Copies> =>
    searchCopies(connection, [master], [topic], sought).catch((error: unknown) => {
      if (error instanceof RemoteRefusal) return { all: [], isCut: false };
      throw error;
    });
  return joined(
    await Promise.all(masters.flatMap((master) => topics.map((topic) => search(master, topic)))),
  );
}

/** The copies that have waited for a delay or a timer: before the first delivery, or for a retry. */
export async function readWaitingCopies(
  connection: Connection,
  { masters }: SearchedCluster,
  sought: Sought,
): Promise<Copies> {
  return joined(
    await Promise.all([
      searchCopies(connection, masters, [SCHEDULE_TOPIC], sought),
      searchIfAllowed(connection, masters, [TIMER_TOPIC], sought),
    ]),
  );
}

/**
 * All messages of a batch have the same id, so the id alone does not identify the original of a copy. A
 * consumer that sends a message back may compress it in another way.
 */
export async function selectSameContent(
  connection: Pick<Connection, 'runtime'>,
  copies: readonly ReceivedMessage[],
  message: ReceivedMessage,
): Promise<ReceivedMessage[]> {
  const digestOf = async (one: ReceivedMessage): Promise<string> =>
    hash('sha256', (await withPlainBody(connection, one)).body);
  const same = [];
  let digest: string | undefined;
  for (const copy of copies) {
    if (copy.tags !== message.tags || copy.keys.join() !== message.keys.join()) continue;
    if (
      copy.body.equals(message.body) ||
      (await digestOf(copy)) === (digest ??= await digestOf(message))
    ) {
      same.push(copy);
    }
  }
  return same.toSorted(byStoreTime);
}

function joined(parts: readonly Copies[]): Copies {
  return {
    all: parts.flatMap(({ all }) => all).toSorted(byStoreTime),
    isCut: parts.some(({ isCut }) => isCut),
  };
}
