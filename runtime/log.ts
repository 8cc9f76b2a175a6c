/**
 * The interface to the log. An entry is a constant sentence, which can be searched and counted,
 * plus variable facts. Use `info` for important state changes, and log nothing per message.
 */
export type Facts = Readonly<Record<string, unknown>>;

export interface Log {
  info(sentence: string, facts?: Facts): void;
  warn(sentence: string, facts?: Facts): void;
  /** Pass the cause as the fact `error`, so that its stack is logged. */
  error(sentence: string, facts?: Facts): void;
  /** Returns a log that adds `facts` to every line. */
  with(facts: Facts): Log;
}
