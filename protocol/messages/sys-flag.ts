/** The bits of flags on the wire and in records. */

export const SYS_FLAG = {
  compressed: 0x1,
  multiTags: 0x2,
  /** Two bits: the state of the message in its transaction. */
  transactionMask: 0xc,
  transactionPrepared: 0x4,
  transactionCommit: 0x8,
  transactionRollback: 0xc,
  bornHostIpv6: 0x10,
  storeHostIpv6: 0x20,
  needsUnwrap: 0x40,
  innerBatch: 0x80,
  /** Three bits: the compression of the body; 0 also means zlib. */
  compressionMask: 0x700,
  compressionLz4: 0x100,
  compressionZstd: 0x200,
  compressionZlib: 0x300,
} as const;

/** The system flag of a pull request. */
export const PULL_FLAG = {
  /** The broker should store `commitOffset`. */
  commitOffset: 1,
  /** The pull may wait for messages. */
  suspend: 2,
  /** The subscription is in the header; otherwise the heartbeat's subscription applies. */
  subscription: 4,
  classFilter: 8,
  litePull: 16,
  /** Only in Gantry: an answer from memory may be `LARGE_PULL_FACTOR` times the usual size. */
  large: 0x1_0000,
} as const;

export const LARGE_PULL_FACTOR = 8;

/** The permissions of a topic or broker. */
export const PERMISSION = { inherit: 1, write: 2, read: 4, priority: 8 } as const;

/** The bit in a topic's `topicSysFlag` which says that a client in unit mode has subscribed. */
export const UNIT_SUBSCRIPTION = 2;
