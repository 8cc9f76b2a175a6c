/** Why a consumer sends a message back to its broker, as fields of that request. */
import { fitErrorText } from '../../protocol/mod.ts';

export interface HandBackFields {
  readonly error?: string;
  readonly suspend?: boolean;
  readonly delayLevel?: number;
  readonly maxReconsumeTimes?: number;
}

/**
 * The message has not failed. RocketMQ's broker ignores `suspend` and counts a retry. The other fields
 * make it deliver the message after a second, and never as a dead letter.
 */
export const NOT_FAILED: HandBackFields = {
  suspend: true,
  delayLevel: 1,
  maxReconsumeTimes: 2 ** 31 - 1,
};

/** If the message becomes a dead letter, Gantry's broker stores the text with it. */
export function failedWith(error: unknown): HandBackFields {
  return { error: fitErrorText(showThrown(error)) };
}

/** An application can throw any value, even one that cannot become a text. */
function showThrown(error: unknown): string {
  try {
    if (!(error instanceof Error)) return showValue(error);
    return error.cause === undefined ? String(error) : `${error}: ${showValue(error.cause)}`;
  } catch {
    return 'a value without a text';
  }
}

function showValue(value: unknown): string {
  if (value instanceof Error) return String(value);
  return typeof value === 'string' ? value : `${JSON.stringify(value)}`;
}
