/**
 * An operation that the state of the cluster does not allow. The message states the facts only. The
 * caller uses the error's code to add its own advice, such as an option or a link.
 *
 * Operations also throw the errors of the client: `Failure`, `RemoteRefusal` and `NetworkError`.
 */

export type AdminErrorCode =
  /** No such cluster, broker, queue, member, dead letter or trace topic. */
  | 'NotFound'
  /** None of the selected brokers is a master. */
  | 'NoMaster'
  /** One cluster must be chosen; `names` lists them. */
  | 'AmbiguousCluster'
  /** Several brokers have a queue with this id; `names` lists them as `broker:id`. */
  | 'AmbiguousQueue'
  | 'UnknownSetting'
  /** The two sites are not ready for the operation. */
  | 'SiteRefused'
  /** `names` holds the topic. */
  | 'TopicExists'
  /** `names` holds the group. */
  | 'GroupExists'
  /** `names` holds the user. */
  | 'UserExists'
  /** A change of users is made, but has not reached the broker groups in `names`. */
  | 'GroupsMissing'
  | 'OffsetOutOfRange'
  /** A broker has `useServerSideResetOffset=false`. */
  | 'ClientSideReset'
  /** The group reads the topic through lite topics, whose offsets a reset does not move. */
  | 'LiteGroupReset'
  /** The group consumes lite topics, or the broker groups in `names` have no canaries. */
  | 'CanaryUnsupported'
  /** A group was told where to start, but already has other offsets. */
  | 'GroupHasOffsets'
  /** No topic was given, so only the ids that brokers assign were searched. */
  | 'OffsetIdNotFound'
  /** Delayed messages and half messages are not in their topic yet. */
  | 'MessageNotInTopic'
  | 'TransactionNotOpen'
  /** The network failed, so it is not known whether a dead letter was resent. */
  | 'ResendUnconfirmed'
  /** A broker has no message index, so a later resend could not skip what was sent. */
  | 'ResendNotIndexed';

export interface AdminErrorOptions extends ErrorOptions {
  readonly names?: readonly string[];
}

export class AdminError extends Error {
  override readonly name = 'AdminError';
  readonly code: AdminErrorCode;
  /** The names that advice may mention. Their meaning depends on `code`. */
  readonly names: readonly string[];

  constructor(code: AdminErrorCode, message: string, options?: AdminErrorOptions) {
    super(message, options);
    this.code = code;
    this.names = options?.names ?? [];
  }
}
