/** Delay levels. A message requests a level by number, and `messageDelayLevel` defines its delay. */
import {
  Failure,
  PROPERTY,
  type PropertyLookup,
  parseDelayMs,
  rememberingLast,
  splitDelayLevels,
} from '../../protocol/mod.ts';

/** The milliseconds of each level, from level 1 on. The result follows changes of the option. */
export function delayLevelsOf(config: {
  readonly messageDelayLevel: string;
}): () => readonly number[] {
  let text = '';
  let delaysMs: readonly number[] = [];
  return () => {
    if (text !== config.messageDelayLevel) {
      text = config.messageDelayLevel;
      delaysMs = splitDelayLevels(text).map(parseDelayMs);
    }
    return delaysMs;
  };
}

/**
 * When a message is due. Normally this is the store time plus the delay. The queue entry also has a due
 * time, but no checksum. The entry's time is used only if the difference looks like an earlier delay
 * setting and not like a damaged byte.
 */
export function dueTimeOf(entryMs: number, storeMs: number, delayMs: number): number {
  const recordMs = storeMs + delayMs;
  let difference = Math.abs(entryMs - recordMs);
  const isDelay = Number.isSafeInteger(entryMs) && entryMs >= storeMs && difference % 1000 === 0;
  while (difference > 0 && difference % 256 === 0) difference /= 256;
  return isDelay && difference > 255 ? entryMs : recordMs;
}

const parseLevel = rememberingLast((text: string) =>
  /^[+-]?\d+$/.test(text) ? Number(text) : Number.NaN,
);

/** The delay level that a message requests; 0 or less means none. */
export function delayLevelOf(properties: PropertyLookup): number {
  const text = properties.get(PROPERTY.DELAY);
  if (text === undefined) return 0;
  const level = parseLevel(text);
  if (level === (level | 0)) return level;
  throw new Failure(
    'IllegalMessage',
    `Cannot store the message: its delay level (property DELAY) is "${text}", expected a whole number`,
  );
}
