/** Layouts: keys keep their order, and their newest value, while the queues of their topic change. */
import { openPop } from '../../consume/pop/feature.ts';
import type { Feature } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { openUsers } from '../../security/users/feature.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import { openLite } from '../lite/feature.ts';
import { Fillings } from './fillings.ts';
import { Holds } from './holds.ts';
import { expireKeyedSends } from './keyed-sends.ts';
import { LiteHolds } from './lite-holds.ts';
import { listLostValues } from './losses.ts';
import { Peers } from './peers.ts';
import { isKeyed, Placement, type PlacementParts } from './placement.ts';
import { Reports } from './reports.ts';
import { guardChanges, layoutHandlers } from './requests.ts';
import { Reviews } from './reviews.ts';
import { Layouts } from './table.ts';

export function openLayouts(kernel: Kernel): Feature {
  const { features, otherBrokers, polling, role, store, tables, topics } = kernel;
  const { sharing } = features.require(openUsers);
  const layouts = new Layouts();
  tables.declare(layouts.declaration);
  const placements = new Map<string, Placement>();
  const base = {
    ...kernel,
    ...features.require(openPop),
    layouts,
    placements,
    sharing,
    members: sharing.groups,
    peers: new Peers(otherBrokers, sharing.groups),
  };
  const reports = new Reports(base);
  const holds = new Holds({ ...base, reports });
  const liteOrder = features.find(openLite)?.liteOrder;
  const liteHolds = liteOrder && new LiteHolds(base, liteOrder);
  const reviews = new Reviews(base);
  const fillings = new Fillings({ ...base, onFilled: (placement) => reviews.request(placement) });
  const parts: PlacementParts = {
    ...base,
    holds,
    onAwaited: (placement) => reviews.request(placement),
  };

  const drop = (topic: Topic): void => {
    topic.placement = undefined;
    if (placements.delete(topic.name) && role.isMaster) layouts.setEntry(topic.name, undefined);
  };
  const follow = (topic: Topic): Placement | undefined => {
    if (!isKeyed(topic)) return void drop(topic);
    const placement = placements.getOrInsertComputed(topic.name, () => new Placement(parts, topic));
    topic.placement = placement;
    return placement;
  };
  const requestIfChanging = (placement: Placement | undefined): void => {
    if (placement?.isChanging === true || placement?.queues === 0) reviews.request(placement);
  };
  const forget = (): void => {
    holds.forget();
    liteHolds?.forget();
  };
  const fitToLog = (): void => {
    for (const placement of placements.values()) placement.fitToLog();
  };
  for (const topic of topics.all()) follow(topic);
  topics.listen((changed, removed) => {
    for (const topic of removed) drop(topic);
    for (const topic of changed) requestIfChanging(follow(topic));
  });
  layouts.changes.listeners.push((name) => {
    const placement = placements.get(name);
    if (placement === undefined) return;
    const before = placement.moves;
    placement.follow();
    fillings.request(placement);
    if (before?.isMoving !== true || placement.isMoving) return;
    // Readers from the start have waited for the end of the move.
    for (const queue of placement.topic.stored.openQueues()) polling.onArrival(queue);
  });
  expireKeyedSends(kernel);
  store.observe({ onLost: fitToLog });
  role.whileMaster({
    start() {
      for (const name of layouts.keys()) {
        if (!placements.has(name)) layouts.setEntry(name, undefined);
      }
      fitToLog();
      holds.noteLeading();
      liteHolds?.forget();
      reviews.start();
      fillings.start();
      for (const placement of placements.values()) fillings.request(placement);
    },
    stop() {
      reviews.stop();
      fillings.stop();
      liteHolds?.stop();
    },
  });

  return {
    handlers: layoutHandlers({ ...base, reports, reviews }, liteHolds),
    intercept: (next) => guardChanges({ ...base, reports, reviews }, next),
    info: () => listLostValues(placements, kernel.clock.wallMs()),
    storePolicy: { findMovedKeys: (topic) => placements.get(topic)?.moves },
    services: { serving: { stop: () => holds.stop() } },
    onSettingsChanged(names) {
      if (!names.includes('brokerPermission')) return;
      for (const placement of placements.values()) requestIfChanging(placement);
    },
    forgetTopic: forget,
    forgetGroup: forget,
  };
}
