/** The requests about layouts, and the refusal of changes that a layout cannot make safe. */
import {
  keyLayout,
  layoutAnswer,
  layoutNews,
  layoutProgress,
  topicConfigList,
} from '../../../protocol/bodies/mod.ts';
import { Failure, PERMISSION } from '../../../protocol/mod.ts';
import type { AllHandlers, BrokerHandlers } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { groupsOf, NO_ENTRY, newsOf } from './generations.ts';
import { findRouteRisk } from './keyed-sends.ts';
import { readLeaving } from './leaving.ts';
import type { LiteHolds } from './lite-holds.ts';
import { owesValues } from './losses.ts';
import type { Placement } from './placement.ts';
import { findNeededFrom, type ProgressParts } from './progress.ts';
import type { Reports } from './reports.ts';
import type { Reviews } from './reviews.ts';

interface RequestParts
  extends ProgressParts,
    Pick<Kernel, 'config' | 'deletedTopics' | 'role' | 'topics'> {
  readonly placements: ReadonlyMap<string, Placement>;
  readonly reports: Reports;
  readonly reviews: Reviews;
}

interface Addressed {
  readonly brokerName: string;
  readonly topicName: string;
}

const NO_LAYOUT = { groups: [], isChanging: false, isCompacted: false };
const EMPTIED = { isEmptied: true, neededFrom: 0, news: NO_ENTRY, wish: 0 };

export function layoutHandlers(parts: RequestParts, lite: LiteHolds | undefined): BrokerHandlers {
  return {
    GET_KEY_LAYOUT: ({ header: { isInDoubt, topic } }) => {
      const placement = findPlacement(parts, topic);
      // The topic may be deleted on a group of its layout.
      if (placement !== undefined && isInDoubt === true) parts.reviews.request(placement);
      const byRoute = { ...NO_LAYOUT, risk: findRouteRisk(parts.topics.find(topic)) };
      return {
        body: keyLayout.encode(placement ? { ...placement.describe(), isKeyed: true } : byRoute),
      };
    },

    EXCHANGE_KEY_LAYOUTS: async ({ body, header }) => {
      const news = layoutNews.decode(body);
      requireAddressed(parts, header);
      const isMissing = parts.topics.find(header.topicName) === undefined;
      if (isMissing && owesValues(parts, header.topicName, news)) {
        return { body: layoutAnswer.encode(EMPTIED) };
      }
      await requirePlacement(parts, header).load();
      const placement = requirePlacement(parts, header);
      placement.take(news);
      const entry = await placement.makeSafe();
      const neededFrom = await findNeededFrom(parts, placement);
      const filled = placement.topic.isCompacted ? (entry.filled ?? 0) : undefined;
      const answer = { filled, neededFrom, news: newsOf(entry), wish: placement.wish };
      return { body: layoutAnswer.encode(answer) };
    },

    GET_LAYOUT_PROGRESS: async ({ header }) => {
      const placement = requirePlacement(parts, header);
      const { groupName, liteTopics } = header;
      const progress = await (liteTopics === undefined || lite === undefined
        ? parts.reports.readOwn(placement, groupName)
        : lite.readProgress(placement, groupName, liteTopics.split(',')));
      return { body: layoutProgress.encode(progress) };
    },

    GET_LEAVING_VALUES: async ({ header }) => {
      const placement = requirePlacement(parts, header);
      const { isSwept, next, records, recordsMax } = await readLeaving(parts, placement, header);
      const place = { nextQueueId: next?.queueId, nextOffset: next?.offset };
      return { header: { ...place, recordsMax, isSwept: isSwept || undefined }, body: records };
    },
  };
}

export function guardChanges(parts: RequestParts, next: AllHandlers): BrokerHandlers {
  return {
    UPDATE_AND_CREATE_TOPIC: (request) => {
      const { allowsReorder, clusterChange, topic, writeQueueNums } = request.header;
      if (allowsReorder !== true) {
        // A change for the whole cluster leaves a closed copy as it is.
        if (clusterChange === undefined) requireNoReturn(parts, topic, request.header);
        requireNoRisk(parts, topic, writeQueueNums);
      }
      return next.UPDATE_AND_CREATE_TOPIC(request);
    },

    UPDATE_AND_CREATE_TOPIC_LIST: (request) => {
      const asked = topicConfigList.decode(request.body).topicConfigList;
      for (const wanted of asked) {
        requireNoReturn(parts, wanted.topicName, wanted);
        requireNoRisk(parts, wanted.topicName, wanted.writeQueueNums);
      }
      return next.UPDATE_AND_CREATE_TOPIC_LIST(request);
    },
  };
}

function findPlacement({ placements, topics }: RequestParts, topic: string): Placement | undefined {
  if (topics.find(topic) !== undefined) return placements.get(topic);
  throw new Failure('TopicNotFound', `Cannot find the layout of ${topic}: there is no such topic`);
}

/** Only the master of the named group may say that the topic is missing. */
function requireAddressed({ config, role }: RequestParts, { brokerName }: Addressed): void {
  if (role.isMaster && brokerName === config.brokerName) return;
  throw new Failure('ServiceNotAvailable', 'Cannot answer: this broker is not that master');
}

function requirePlacement(parts: RequestParts, addressed: Addressed): Placement {
  requireAddressed(parts, addressed);
  const { topicName: topic } = addressed;
  const placement = findPlacement(parts, topic);
  if (placement !== undefined) return placement;
  throw new Failure(
    'RequestNotSupported',
    `Cannot keep a layout of ${topic}: it is not ordered here`,
  );
}

/** A compacted copy with write queues gets keys even if it is read-only. See `Placement.wish`. */
function requireNoReturn(
  { config, placements, role }: RequestParts,
  topic: string,
  { perm, writeQueueNums }: { readonly perm: number; readonly writeQueueNums: number },
): void {
  const placement = placements.get(topic);
  if (!role.isMaster || placement?.topic.isCompacted !== true) return;
  const hasLeft = placement.topic.config.writeQueueNums === 0;
  if (!hasLeft || writeQueueNums === 0 || (perm & PERMISSION.write) !== 0) return;
  throw new Failure(
    'IllegalOperation',
    `Cannot give write queues to ${topic} on ${config.brokerName}: its keys would return to a copy that takes no messages. Make it writable too, or set \`allowReorder: true\` in its Topic`,
  );
}

function requireNoRisk(parts: RequestParts, topic: string, queues: number): void {
  const { placements, role, topics } = parts;
  const placement = placements.get(topic);
  // A lite topic moves only between broker groups.
  if (placement?.topic.isLite === true && groupsOf(placement.entry).length === 1) return;
  const present = topics.find(topic)?.config.writeQueueNums;
  if (!role.isMaster || queues === present) return;
  const risk = placement ? placement.findRisk() : findRouteRisk(topics.find(topic));
  if (risk === undefined) return;
  throw new Failure(
    'IllegalOperation',
    `Cannot change the write queues of ${topic} from ${present} to ${queues}: ${risk}. Keep ${present}, or accept that with \`gantry admin topic update --allow-reorder\`, or with \`allowReorder: true\` in its Topic`,
  );
}
