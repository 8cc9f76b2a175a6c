/**
 * What a test can ask of its cluster. The types repeat parts of the manifests' schemas, because the
 * installed package lacks the library of those. The schemas still check the values.
 */

/** Milliseconds, or a text as in manifests, such as `500ms`, `10s`, `30m` or `1h30m`. */
export type Duration = number | string;

/** Options of a server by their names, as in `config` of a manifest. */
export type ServerConfig = Readonly<Record<string, string | number | boolean>>;

export interface TestClusterOptions {
  /** The names of normal topics, or settings by name. A send creates no topic. */
  readonly topics?: readonly string[] | Readonly<Record<string, TestTopic>>;
  /** The names of consumer groups, or settings by name. Other groups are created when they are first used. */
  readonly groups?: readonly string[] | Readonly<Record<string, TestGroup>>;
  /** Files with `Topic` and `ConsumerGroup` manifests. Other kinds, `brokerSets` and `grants` are left out. */
  readonly manifests?: readonly string[];
  /** Options of the broker, such as `enablePropertyFilter`. */
  readonly broker?: ServerConfig;
  /** Options of the proxy. */
  readonly proxy?: ServerConfig;
  /** How long `advance` waits, in real time, for a consumer to finish a message. Default: 1000. */
  readonly handlerWaitMs?: number;
  /** Whether the servers log to standard error. Default: only if `GANTRY_TEST_LOGS` is `1`. */
  readonly logs?: boolean;
}

/** As `spec` of a `Topic` manifest. */
export interface TestTopic {
  /** Default: `Normal`. The proxy refuses messages of other types. */
  readonly messageType?: 'Normal' | 'FIFO' | 'Delay' | 'Transaction' | 'Priority' | 'Lite';
  /** Default: 8 of each. */
  readonly queues?: { readonly read?: number; readonly write?: number };
  readonly compacted?: boolean;
  readonly idempotent?: boolean;
  readonly retentionHours?: number;
  readonly permission?: 'ReadWrite' | 'ReadOnly' | 'None';
  readonly attributes?: Readonly<Record<string, string>>;
}

/** As `spec` of a `ConsumerGroup` manifest. */
export interface TestGroup {
  readonly consume?: { readonly orderly?: boolean; readonly orderBy?: 'Key' | 'Queue' };
  /** For gRPC and HTTP consumers. Remoting consumers bring their own limit. */
  readonly retry?: { readonly maxTimes?: number; readonly delays?: readonly string[] };
  readonly lite?: {
    readonly topic: string;
    readonly exclusive?: boolean;
    readonly wildcard?: boolean;
  };
}
