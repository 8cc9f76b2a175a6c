/** The options that every kind of consumer has. */
import { Failure } from '../../protocol/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import type { StartOptions } from '../session/abortable.ts';
import { is, type RulesOf, required } from '../session/option-rules.ts';
import { CLIENT_RULES, type ClientOptions } from '../session/options.ts';
import { DAYS_3_MS } from './pull-limits.ts';

export type MessageHandler = (
  message: ReceivedMessage,
  signal: AbortSignal,
) => void | Promise<void>;

export interface MemberOptions extends ClientOptions, StartOptions {
  /** The consumer group. */
  readonly group: string;
  /**
   * Handles each message. If it throws or rejects, the message is delivered again. Its signal is
   * aborted when the consumer has to give the message up. If you leave this option out, use `for
   * await`.
   */
  readonly onMessage?: MessageHandler | undefined;
  /**
   * Called when a request to a broker has failed or a body cannot be decompressed, with a
   * `ClientProblem` when the consumer cannot work, and with a `StuckMessage` while an ordered message
   * keeps failing. The consumer goes on, also if this function throws or rejects.
   */
  readonly onError?: (error: Error) => void;
  /**
   * How often a message is redelivered before it becomes a dead letter. If absent, an ordered consumer
   * retries without end, and others 16 times.
   */
  readonly retriesMax?: number;
  /**
   * The delay before a failed message is delivered again. For ordered messages, the default doubles from
   * 1 s to 30 s, or stays at 1 s if `retriesMax` limits the retries. For others it grows from 10 s to
   * 2 h. An unordered `Consumer` ignores this option: the broker sets the delay.
   */
  readonly retryDelayMs?: number;
  /** Number of handlers that may run at the same time; 20 if absent. */
  readonly concurrency?: number;
  /**
   * After this time in a handler or loop, a message has failed, and the handler's signal is aborted. The
   * consumer does not wait for the handler any longer. If absent, there is no limit.
   */
  readonly handlerTimeoutMs?: number;
  /**
   * How long `close` and rebalances wait for a handler after they have aborted its signal. If absent,
   * 10,000. A rebalance then waits 60,000 for the `onMessage` of an ordered message.
   */
  readonly graceMs?: number;
}

export const READING_RULES = {
  ...CLIENT_RULES,
  signal: is.object,
  onMessage: is.callback,
  onError: is.callback,
};

export const MEMBER_RULES: RulesOf<MemberOptions> = {
  ...READING_RULES,
  group: required(is.text),
  retriesMax: is.numberFrom(0),
  retryDelayMs: is.numberFrom(1, DAYS_3_MS),
  concurrency: is.numberFrom(1),
  handlerTimeoutMs: is.numberFrom(1, DAYS_3_MS),
  graceMs: is.numberFrom(0, DAYS_3_MS),
};

/** Throws a `Failure` if the option is set and is not a number from `min` to `max`. */
export function requireRange(name: string, value: unknown, min: number, max = Infinity): void {
  if (value === undefined || (Number(value) >= min && Number(value) <= max)) return;
  const range = max === Infinity ? `from ${min} on` : `from ${min} to ${max}`;
  const message = `Cannot use ${name}: it is ${JSON.stringify(value)}, expected a number ${range}`;
  throw new Failure('InvalidParameter', message);
}
