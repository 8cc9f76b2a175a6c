/** Formats the events of a cluster's objects, including deleted objects, one line each. Pure. */
import type { KubeObject } from '../objects.ts';

export interface EventObject extends KubeObject {
  readonly involvedObject: { readonly kind?: string; readonly name?: string };
  readonly type?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly count?: number;
  readonly eventTime?: string | null;
  readonly lastTimestamp?: string | null;
  readonly series?: { readonly count?: number; readonly lastObservedTime?: string };
}

/** `names` are the prefixes of all other object names. In a claim's name they follow `data-`. */
export function eventsText(events: readonly EventObject[], names: readonly string[]): string {
  return events
    .filter(({ involvedObject: { name = '' } }) => {
      const own = name.replace(/^data-/, '');
      return names.some((one) => own === one || own.startsWith(`${one}-`));
    })
    .map((event) => ({ ...event, time: timeOf(event) }))
    .toSorted((one, other) => one.time.localeCompare(other.time))
    .map((event) => {
      const { time, type, reason, involvedObject, message = '', count, series } = event;
      const times = series?.count ?? count ?? 1;
      const repeated = times > 1 ? ` (${times} times)` : '';
      const object = `${involvedObject.kind}/${involvedObject.name}`;
      return `${time} ${type} ${reason} ${object}${repeated}: ${message.replaceAll('\n', ' | ')}\n`;
    })
    .join('');
}

function timeOf({ series, lastTimestamp, eventTime }: EventObject): string {
  const time = series?.lastObservedTime ?? lastTimestamp ?? eventTime;
  const date = new Date(time ?? 0);
  return Number.isNaN(date.getTime()) ? '-' : date.toISOString();
}
