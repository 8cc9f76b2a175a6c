/** The options of sends: those of every kind of producer, and those of one call. */

import { CODECS, Failure } from '../../protocol/mod.ts';
import type { MessageQueue } from '../messages/message.ts';
import { is, type RulesOf } from '../session/option-rules.ts';

const SEND_TIMEOUT_MS = 3000;
/** Enough for the election of a master after the old one has gone silent. */
const PATIENCE_MS = 10_000;

export interface SenderOptions {
  /** The producer group. */
  readonly group: string;
  /**
   * Timeout of a send, including all tries. If absent: 3000, and 10,000 once an answer is lost. The wait
   * for room does not count. That wait fails if no send succeeds for this long; 10,000 if absent.
   */
  readonly sendTimeoutMs?: number;
  /** Maximum number of times that a message is sent to a broker; 3 if absent. */
  readonly triesMax?: number;
  /** Further sends wait while this many are on their way; 4096 if absent. */
  readonly runningSendsMax?: number;
  /** Further sends wait while this many bytes are on their way; 8 MiB if absent. */
  readonly runningBytesMax?: number;
  /** How bodies of 4 KiB or more are compressed; `zlib` if absent. `sendBatch` compresses nothing. */
  readonly compression?: 'zlib' | 'zstd' | 'none';
}

export const SENDER_RULES: RulesOf<SenderOptions> = {
  group: is.text,
  sendTimeoutMs: is.duration,
  triesMax: is.numberFrom(1),
  runningSendsMax: is.checkedLater,
  runningBytesMax: is.checkedLater,
  compression: is.checkedLater,
};

export interface SendOptions {
  /** Overrides `sendTimeoutMs`. For `request`, it includes the wait for the reply. */
  readonly timeoutMs?: number | undefined;
  /**
   * Aborts the call. It rejects with the signal's reason if the message has not left. Otherwise it
   * rejects with `UnconfirmedSend`, whose `cause` is the reason.
   */
  readonly signal?: AbortSignal | undefined;
  /**
   * Sends to this queue only. Only an idempotent producer then tries again, because a repeat may be
   * stored behind later messages. A result of `queueFor` stands for its key: the message is tried again
   * in order, and follows that key to another queue.
   */
  readonly queue?: MessageQueue | undefined;
}

export interface SendSettings extends Required<Omit<SenderOptions, 'sendTimeoutMs'>> {
  readonly timeoutMs: number;
  /** The timeout of a send whose answer was lost, and of a wait for room without progress. */
  readonly patienceMs: number;
}

/** Throws a `Failure` if an option is wrong. */
export function sendSettingsOf(options: SenderOptions): SendSettings {
  const { group, sendTimeoutMs, triesMax = 3, compression = 'zlib' } = options;
  const { runningSendsMax = 4096, runningBytesMax = 8 * 1024 * 1024 } = options;
  const limits = { runningSendsMax, runningBytesMax };
  for (const [name, value] of Object.entries(limits)) {
    if (!(value >= 1)) throw wrongOption(name, value, 'a number from 1 on');
  }
  if (compression !== 'none' && !CODECS.includes(compression)) {
    throw wrongOption('compression', compression, `${CODECS.join(', ')} or none`);
  }
  const timeoutMs = sendTimeoutMs ?? SEND_TIMEOUT_MS;
  const patienceMs = sendTimeoutMs ?? PATIENCE_MS;
  return { ...limits, group, triesMax, compression, timeoutMs, patienceMs };
}

function wrongOption(name: string, value: string | number, expected: string): Failure {
  const message = `Cannot start a producer: the option ${name} is ${value}, expected ${expected}`;
  return new Failure('InvalidParameter', message);
}
