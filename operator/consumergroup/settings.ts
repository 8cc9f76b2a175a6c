/**
 * The settings that a `ConsumerGroup` should have on every broker, and how a broker's settings
 * differ. Pure.
 */
import { type ConsumerGroup, consumerGroupName, parseDurationMs } from '../../manifest/mod.ts';
import type { GroupSettings } from '../admin/mod.ts';

export function settingsOf(group: ConsumerGroup): GroupSettings {
  const { consume, retry } = group.spec;
  return {
    group: consumerGroupName(group),
    consumeEnabled: consume.enabled,
    consumeBroadcast: consume.broadcast,
    consumeOrderly: consume.orderly,
    retryTimesMax: retry.maxTimes,
    retryQueues: retry.queues,
    ...pausesOf(retry),
  };
}

function pausesOf({
  delays,
  exponential,
}: ConsumerGroup['spec']['retry']): Pick<GroupSettings, 'retryPauses'> {
  if (delays !== undefined) return { retryPauses: { next: delays.map(parseDurationMs) } };
  if (exponential === undefined) return {};
  const { initial, max, multiplier } = exponential;
  return {
    retryPauses: { initial: parseDurationMs(initial), max: parseDurationMs(max), multiplier },
  };
}

/** Describes each difference for a person: `retry.maxTimes is 3, wanted 16`. */
export function differences(wanted: GroupSettings, is: GroupSettings): string[] {
  const fields = [
    ['consume.enabled', wanted.consumeEnabled, is.consumeEnabled],
    ['consume.broadcast', wanted.consumeBroadcast, is.consumeBroadcast],
    ['consume.orderly', wanted.consumeOrderly, is.consumeOrderly],
    ['retry.maxTimes', wanted.retryTimesMax, is.retryTimesMax],
    ['retry.queues', wanted.retryQueues, is.retryQueues],
    [
      'the pause before retries',
      showPauses(wanted.retryPauses ?? is.retryPauses),
      showPauses(is.retryPauses),
    ],
  ] as const;
  return fields
    .filter(([, one, other]) => one !== other)
    .map(([field, one, other]) => `${field} is ${other}, wanted ${one}`);
}

function showPauses(pauses: GroupSettings['retryPauses']): string {
  if (pauses === undefined) return 'the default';
  if ('next' in pauses) return `${pauses.next.join(', ')} ms`;
  return `${pauses.initial} ms, times ${pauses.multiplier} up to ${pauses.max} ms`;
}
