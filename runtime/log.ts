/**
 * The interface to the log. An entry is a constant sentence, which can be searched and counted,
 * plus variable facts. Use `info` for important state changes, and log nothing per message.
 */
export type Facts = Readonly<Record<string, unknown>>;

export interface Log {
  info(sentence: string, facts?: Facts): void;
  warn(sentence: string, facts?: Facts): void;
  /** Put the cause under the fact `error`: its stack is kept. */
  error(sentence: string, facts?: Facts): void;
  /** A log whose every line carries `facts` too. */
  with(facts: Facts): Log;
}
