/**
 * Answers questions about the keys in a role's file, from the role's option table: which keys take
 * effect in a running process, which values are refused, and what the defaults are.
 *
 * The table is that of this version. A process of another version may have other options, so the
 * operator sends a process only the keys that the process itself lists.
 */
import {
  ConfigError,
  type Host,
  loadConfig,
  type Options,
  type Schema,
} from '../../runtime/config/mod.ts';

export type Properties = Readonly<Record<string, string>>;

export interface KeyTable {
  /** Whether a change of `key` takes effect in a running process, without a restart. */
  isLive(key: string): boolean;
  /** Why the role would not start with `properties`, by key. `''` means a combination of keys. */
  refusals(properties: Properties): ReadonlyMap<string, string>;
  /** Warnings about valid `properties` that do not take effect as written. */
  remarks(properties: Properties): readonly string[];
  /** Each live key with the value it has in a process that starts with `properties`. */
  liveSettings(properties: Properties): Properties;
}

/** A dummy host. Only startup options have defaults that depend on the machine, so any host works. */
const NO_HOST: Host = { name: 'pod', address: '127.0.0.1', homeFolder: '/', environment: {} };

/** Extracts the key from an error about an old ACL switch, so that only this key is refused. */
const OLD_ACL = /^(?:aclEnable|enableACL)(?= is )/;

export function keyTable<T extends Options>(schema: Schema<T>): KeyTable {
  const isLive = (key: string): boolean =>
    Object.hasOwn(schema.options, key) && schema.options[key]?.live === true;
  const load = (properties: Properties, by = schema) =>
    loadConfig(by, {
      assignments: Object.entries(properties).map(([key, value]) => `${key}=${value}`),
      host: NO_HOST,
    });
  return {
    isLive,
    refusals: (properties) => {
      try {
        load(properties);
        return new Map();
      } catch (error) {
        if (!(error instanceof ConfigError)) throw error;
        return byKey(error, Object.keys(properties));
      }
    },
    remarks: (properties) => load(properties).remarks,
    liveSettings: (properties) => {
      // A process of an earlier version may run with a combination that this version refuses.
      const { config } = load(properties, { ...schema, check: () => [] });
      const live = Object.entries(schema.options).filter(([key]) => isLive(key));
      return Object.fromEntries(live.map(([key, option]) => [key, option.print(config[key])]));
    },
  };
}

/** For proxies and `gantry up`, where every change restarts the process. */
export const everyKeyRestarts: Pick<KeyTable, 'isLive'> = { isLive: () => false };

function byKey({ problems }: ConfigError, keys: readonly string[]): Map<string, string> {
  return new Map(
    problems.map(({ place, message }) => {
      const position = /^argument (\d+)$/.exec(place)?.[1];
      const key = position === undefined ? OLD_ACL.exec(message)?.[0] : keys[Number(position) - 1];
      return [key ?? '', message];
    }),
  );
}
