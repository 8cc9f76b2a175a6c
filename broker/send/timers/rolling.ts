/**
 * A message with a long delay is stored again ("rolled") from time to time, so that it does not keep an
 * old log file on disk. Usually that happens every two days. With tiered storage, the disk holds the
 * log only for `fileReservedTime`, so the master writes a shorter interval into the message. Replicas
 * use the interval in the message, whatever their own options say.
 */
import { PROPERTY, type PropertyLookup } from '../../../protocol/mod.ts';
import type { BrokerConfig } from '../../config.ts';

const HOUR_MS = 3_600_000;
/** The default roll interval, in slots. RocketMQ uses the same number. */
const ROLL_SLOTS = 172_800;

export type RollConfig = Pick<
  BrokerConfig,
  'fileReservedTime' | 'tierEndpoint' | 'timerPrecisionMs'
>;

interface Properties extends Pick<PropertyLookup, 'get'> {
  set(name: string, value: string): unknown;
  delete(name: string): unknown;
}

/** The time after which this broker wants a waiting message to be stored again. */
export function wantedRollMs({
  fileReservedTime,
  tierEndpoint,
  timerPrecisionMs,
}: RollConfig): number {
  return fitRollMs(tierEndpoint === '' ? Infinity : fileReservedTime * HOUR_MS, timerPrecisionMs);
}

/** Call this before a message with `TIMER_OUT_MS` is stored in the timer topic. */
export function setRollTime(properties: Properties, config: RollConfig, nowMs: number): void {
  const rollMs = wantedRollMs(config);
  const isNeeded =
    rollMs < ROLL_SLOTS * config.timerPrecisionMs &&
    Number(properties.get(PROPERTY.TIMER_OUT_MS)) - nowMs >= rollMs;
  if (isNeeded) properties.set(PROPERTY.TIMER_ROLL_MS, String(rollMs));
  else properties.delete(PROPERTY.TIMER_ROLL_MS);
}

export function rollMsOf(properties: PropertyLookup, precisionMs: number): number {
  return fitRollMs(Number(properties.get(PROPERTY.TIMER_ROLL_MS)) || Infinity, precisionMs);
}

/** Rounds the interval to an even number of slots, because `slotOf` may use half of the interval. */
function fitRollMs(wantedMs: number, precisionMs: number): number {
  const pairs = Math.floor(Math.max(wantedMs, HOUR_MS) / (2 * precisionMs));
  return Math.min(2 * pairs, ROLL_SLOTS) * precisionMs;
}
