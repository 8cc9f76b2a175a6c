/** Divides the queues of a topic among the consumers of a group, by RocketMQ's rules. Pure. */
import type { MessageQueue, RequestModeSetting } from '../../protocol/bodies/mod.ts';

/** The queues of the consumer at `place` among `count` consumers. */
type Strategy = (queues: readonly MessageQueue[], place: number, count: number) => MessageQueue[];

const strategies: ReadonlyMap<string, Strategy> = new Map<string, Strategy>([
  [
    'AVG',
    (queues, place, count) => {
      const startOf = (at: number): number =>
        at * Math.floor(queues.length / count) + Math.min(at, queues.length % count);
      return queues.slice(startOf(place), startOf(place + 1));
    },
  ],
  ['AVG_BY_CIRCLE', (queues, place, count) => queues.filter((_, index) => index % count === place)],
]);

export interface Asking extends Pick<RequestModeSetting, 'mode' | 'popShareQueueNum'> {
  readonly clientId: string;
  readonly strategyName: string;
}

/** `queues` are sorted. Undefined if it cannot be decided: the consumer then keeps its queues. */
export function assign(
  queues: readonly MessageQueue[],
  clientIds: readonly string[],
  { clientId, mode, popShareQueueNum: shared, strategyName }: Asking,
): MessageQueue[] | undefined {
  const strategy = strategies.get(strategyName);
  const count = clientIds.length;
  if (strategy === undefined || count === 0) return undefined;
  if (mode === 'POP' && (shared <= 0 || shared >= count - 1)) {
    // Queue -1 stands for all queues of a broker.
    return queues
      .filter(({ queueId }) => queueId === 0)
      .map((queue) => ({ ...queue, queueId: -1 }));
  }
  const place = clientIds.toSorted().indexOf(clientId);
  if (place < 0) return [];
  if (mode === 'PULL') return strategy(queues, place, count);
  if (count > queues.length) return queues.filter((_, index) => index === place % queues.length);
  return Array.from({ length: shared + 1 }, (_, step) =>
    strategy(queues, (place + step) % count, count),
  ).flat();
}
