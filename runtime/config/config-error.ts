/** One error with all problems of a configuration, so that the user can correct them together. */

export interface Problem {
  /** For example `broker.conf:12`, `environment GANTRY_BROKER_LISTEN_PORT` or `argument 3`. */
  readonly place: string;
  readonly message: string;
}

export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  readonly problems: readonly Problem[];

  constructor(role: string, problems: readonly Problem[]) {
    const lines = problems.map(({ place, message }) => `  ${place}: ${message}`);
    const count = problems.length === 1 ? '1 error' : `${problems.length} errors`;
    super(`Cannot use this configuration of the ${role}: ${count}\n${lines.join('\n')}`);
    this.problems = problems;
  }
}

/** Reading stops after this many problems, because finding a hint for each unknown key is slow. */
export const PROBLEMS_MAX = 200;
