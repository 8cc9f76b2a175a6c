/** The schema of a role's configuration: its options, and how it treats RocketMQ's other keys. */
import type { ConfigOf, Options } from './options.ts';

/** A key whose behaviour is not implemented here. */
export interface Missing {
  /** RocketMQ's default, which matches our behaviour; undefined if RocketMQ has no default. */
  readonly fallback?: string;
  readonly reason: string;
}

/** Keys that RocketMQ's own servers know or once knew, but that are not options here. */
export interface Elsewhere {
  /** Keys without meaning here: thread pools, JVM and Netty settings, other stores. */
  readonly ignored: readonly string[];
  /** Keys that prevent startup unless they have their default value. */
  readonly refused: Readonly<Record<string, Missing>>;
  /** Keys that are logged, with the reason, unless they have their default value. */
  readonly unsupported?: Readonly<Record<string, Missing>>;
}

export interface Schema<T extends Options> {
  /** The role's name in `GANTRY_<ROLE>_<OPTION>` and in messages: `broker`, `nameserver`. */
  readonly role: string;
  /** The format of the role's file, if it is not Java properties. */
  readonly fileFormat?: 'json';
  /** Whether RocketMQ has this role too. If so, most mistakes in files are warnings (`mistakes.ts`). */
  readonly isRoleOfRocketmq?: true;
  readonly options: T;
  /** RocketMQ's other keys. A key is looked up in `options` first, and in `ignored` last. */
  readonly elsewhere: Elsewhere;
  /** Maps RocketMQ's environment variables to options. These variables have the lowest priority. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Checks that involve several options; returns one sentence for each problem. */
  readonly check?: (config: ConfigOf<T>) => readonly string[];
  /** Further checks that apply only when a process starts. */
  readonly checkAtStart?: (config: ConfigOf<T>) => readonly string[];
}

/** The variable of an option: `GANTRY_BROKER_LISTEN_PORT` for the broker's `listenPort`. */
export function environmentName(role: string, option: string): string {
  const words = option.replace(/(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g, '_');
  return `GANTRY_${role}_${words}`.replaceAll('.', '_').toUpperCase();
}
