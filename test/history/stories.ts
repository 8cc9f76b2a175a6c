/** Short histories for tests. The topic is `orders`, and the group is `billing`. */
import type * as events from './events.ts';

/** A number lets so many milliseconds pass. Each happening takes one. */
export type Story = readonly (events.Happening | number)[];

export const at = (offset: number, brokerGroup = 'a') => ({ brokerGroup, queueId: 0, offset });
export const send = (id: string, more: Partial<events.Send> = {}): events.Send => {
  return { type: 'send', id, client: 'shop', topic: 'orders', ...more };
};
export const stored = (
  id: string,
  more: Partial<events.Send> = {},
  place?: events.Place,
): Story => [send(id, more), { type: 'acknowledged', id, place }];
export const got = (id: string, more: Partial<events.Delivered> = {}): events.Delivered => {
  return { type: 'delivered', id, group: 'billing', ...more };
};
export const begins = (id: string, retries = 0): events.Began => {
  return { type: 'began', id, group: 'billing', member: 'one', retries };
};
export const flushes = (sends: number): events.Flushed => {
  return { type: 'flushed', client: 'shop', call: 'flush', sends };
};
export const hinders = (
  what: events.Hindered['what'],
  askedMs: number,
  more: Partial<events.Hindered> = {},
): events.Hindered => {
  return { type: 'hindered', what, client: 'one', group: 'billing', askedMs, ...more };
};
export const joins = (more: Partial<events.Subscribed> = {}): events.Subscribed => {
  return {
    type: 'subscribed',
    group: 'billing',
    member: 'one',
    topic: 'orders',
    from: 'first',
    ...more,
  };
};
export const changes = (state: string, askedMs: number, isDone = true): events.Changed => {
  return { type: 'changed', kind: 'topic', name: 'orders', state, askedMs, isDone };
};
export const sees = (state: string, askedMs: number): events.Seen => {
  return { type: 'seen', kind: 'topic', name: 'orders', where: 'a', state, askedMs };
};
export const reports = (askedMs: number, more: Partial<events.Reported>): events.Reported => {
  return { type: 'reported', group: 'billing', askedMs, ...more };
};
export const fault = (more: Partial<events.Disturbed> = {}): events.Disturbed => {
  return { type: 'disturbed', what: 'a fault', askedMs: 0, ...more };
};

export function tell(story: Story): events.Event[] {
  let nowMs = 0;
  return story.flatMap((part) => {
    if (typeof part !== 'number') return { ...part, atMs: nowMs++ };
    nowMs += part;
    return [];
  });
}
