/** Finds the copies that brokers store of a message. All copies have the message's id. */
import { hash } from 'node:crypto';
import { type ReceivedMessage, RemoteRefusal } from '../../client/mod.ts';
import {
  formatProperties,
  HOLDING_TOPICS,
  PROPERTY,
  SCHEDULE_TOPIC,
  TIMER_TOPIC,
} from '../../protocol/mod.ts';
import { AdminError } from '../admin-error.ts';
import type { Gap } from '../brokers/answering-masters.ts';
import { type BrokerProcess, requireBrokers } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import { withPlainBody } from './bodies.ts';
import { byStoreTime } from './list.ts';

/** A broker returns the newest matches of a search, up to these limits. */
const ANSWER_MAX = { messages: 32, bytes: 8 * 2 ** 20 };
/** The default `maxMessageSize`, plus room for the other parts of a record. */
const RECORD_BYTES_MAX = 4 * 2 ** 20 + 2 ** 16;

type Sought = Pick<ReceivedMessage, 'messageId'>;

export interface SearchedCluster {
  readonly masters: readonly BrokerProcess[];
  readonly gaps: readonly Gap[];
}

export interface Copies {
  /** Sorted by store time. */
  readonly all: readonly ReceivedMessage[];
  /** Whether a broker may have more copies than it returned. */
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
  return HOLDING_TOPICS.includes(topic) ? (properties.get(PROPERTY.REAL_TOPIC) ?? topic) : topic;
}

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
  // Clients choose their message ids, so the search may also find messages in topics that the caller
  // may not see. Leave those out.
  const isShown = (copy: ReceivedMessage): boolean => isVisible?.(targetOf(copy)) !== false;
  return joined(found.map((all) => ({ all: all.filter(isShown), isCut: mayBeCut(all) })));
}

export function mayBeCut(hits: readonly ReceivedMessage[]): boolean {
  let bytes = RECORD_BYTES_MAX;
  for (const { body, properties } of hits) {
    bytes += body.length + Buffer.byteLength(formatProperties(properties));
  }
  return hits.length >= ANSWER_MAX.messages || bytes > ANSWER_MAX.bytes;
}

/** Like `searchCopies`, but tolerates topics that are missing or that the user may not read. */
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

/** Finds the copies in the delay and timer topics. They wait for a first delivery or for a retry. */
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
 * Keeps the copies that have the same body as the message. The id is not enough, because all messages
 * of a batch share it. Bodies are compared decompressed, because a consumer that sends a message back
 * may compress it differently.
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
