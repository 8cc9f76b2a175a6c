/**
 * Reads the tables of a server, which may be too large for one frame. Large bodies are decoded in
 * parts, with a pause after each part, so that the process stays responsive.
 */
import {
  consumerOffsetTable,
  type DataVersion,
  subscriptionGroupTable,
  topicConfigTable,
  versionText,
} from '../../protocol/bodies/mod.ts';
import { endOfTurn } from '../../runtime/mod.ts';
import type { Server } from './server.ts';

/** A page of this size has about 4 MiB. */
const ENTRIES_PER_PAGE = 10_000;
/** Smaller than `ENTRIES_PER_PAGE`, because one entry has the offsets of all queues of a topic. */
const OFFSETS_PER_PAGE = 2000;
/** A page of this size has at most 13 MiB. */
const NAMES_PER_PAGE = 50_000;
/** Pages overlap by this fraction, so that concurrent deletions cannot cause skipped entries. */
const OVERLAP = 1 / 10;

interface PageRequest {
  readonly first: number;
  readonly count: number;
  /** RocketMQ returns the first page again unless the request has the current version of the table. */
  readonly dataVersion: string;
}

interface Page<V> {
  readonly entries: ReadonlyMap<string, V>;
  /** Number of entries in the whole table. Undefined if the server does not support paging. */
  readonly total: number | undefined;
  readonly dataVersion?: DataVersion;
}

export async function readTopics(broker: Server) {
  const staticTopics = new Set<string>();
  const configs = await readPages(ENTRIES_PER_PAGE, async ({ first, count, dataVersion }) => {
    const page = { topicSeq: first, maxTopicNum: count, dataVersion };
    const { body, header } = await broker.send(
      'GET_ALL_TOPIC_CONFIG',
      'list the topics of a broker',
      page,
    );
    const table = await finish(broker, topicConfigTable.decodeInSlices(body, 'topicConfigTable'));
    for (const topic of table.topicQueueMappingDetailMap?.keys() ?? []) staticTopics.add(topic);
    return { ...table, entries: table.topicConfigTable, total: header.totalTopicNum };
  });
  return { configs, staticTopics };
}

/** The settings of all groups, and the topics that each group may not read, by group name. */
export async function readGroups(broker: Server, what = 'list the groups of a broker') {
  const forbiddenTable = new Map<string, ReadonlyMap<string, number>>();
  const configs = await readPages(ENTRIES_PER_PAGE, async ({ first, count, dataVersion }) => {
    const page = { groupSeq: first, maxGroupNum: count, dataVersion };
    const { body, header } = await broker.send('GET_ALL_SUBSCRIPTIONGROUP_CONFIG', what, page);
    const steps = subscriptionGroupTable.decodeInSlices(body, 'subscriptionGroupTable');
    const table = await finish(broker, steps);
    for (const [group, topics] of table.forbiddenTable) forbiddenTable.set(group, topics);
    return { ...table, entries: table.subscriptionGroupTable, total: header.totalGroupNum };
  });
  return { subscriptionGroupTable: configs, forbiddenTable };
}

export function readOffsets(broker: Server): Promise<Map<string, ReadonlyMap<number, number>>> {
  const what = 'read the offsets of a broker';
  return readPages(OFFSETS_PER_PAGE, async ({ first, count }) => {
    const page = { offsetSeq: first, maxOffsetNum: count };
    const { body, header } = await broker.send('GET_ALL_CONSUMER_OFFSET', what, page);
    const table = await finish(broker, consumerOffsetTable.decodeInSlices(body, 'offsetTable'));
    return { entries: table.offsetTable, total: header.totalOffsetNum };
  });
}

export async function readTopicNames(nameServer: Server): Promise<string[]> {
  const all = await readPages(NAMES_PER_PAGE, async ({ first, count }) => {
    const page = { topicSeq: first, maxTopicNum: count };
    const { header, read } = await nameServer.send(
      'GET_ALL_TOPIC_LIST_FROM_NAMESERVER',
      'list the topics',
      page,
    );
    const entries = new Map(read().topicList.map((name) => [name, true]));
    return { entries, total: header.totalTopicNum };
  });
  return [...all.keys()];
}

async function readPages<V>(
  count: number,
  read: (request: PageRequest) => Promise<Page<V>>,
): Promise<Map<string, V>> {
  const all = new Map<string, V>();
  let dataVersion = '';
  for (let first = 0; ; first += count - count * OVERLAP) {
    const page = await read({ first, count, dataVersion });
    for (const [key, value] of page.entries) all.set(key, value);
    if (page.entries.size === 0 || first + page.entries.size >= (page.total ?? 0)) return all;
    if (page.dataVersion !== undefined) dataVersion = versionText(page.dataVersion);
  }
}

async function finish<T>(server: Server, steps: Generator<'pause', T>): Promise<T> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    await endOfTurn(server.link.clock);
  }
}
