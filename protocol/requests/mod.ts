export {
  type BodyLimit,
  bodyLimits,
  findBodyExcess,
  findExcess,
  REQUEST_HEADER_MAX,
} from '../codecs/limits.ts';
export { brokerRequests } from './broker.ts';
export { clientRequests } from './client.ts';
export { controllerRequests, FOR_LEADER } from './controller.ts';
export { dledgerRequests } from './dledger.ts';
export type { Handling } from './handling.ts';
export {
  areOfOneSet,
  MASTER_ID,
  NEAREST_NEIGHBOURS,
  nameServerRequests,
  SMALL_CLUSTER_GROUPS,
} from './nameserver.ts';
export { containerRequests } from './operations.ts';
export {
  type Action,
  namesByCode,
  type RequestHeader,
  type RequestName,
  type RequestRow,
  type RequestTable,
  type ResponseHeader,
  rowsWith,
  type Server,
} from './row.ts';
export {
  ANY_QUEUE_FIELD,
  EXACT_NAME,
  EXACT_NAME_FIELD,
  FOLLOWER_FIELD,
  IDEMPOTENT_TOPIC_FIELD,
  IN_DOUBT_FIELD,
  KEY_HASH_FIELD,
  KEY_REFUSAL_FIELD,
  type LogState,
  logStates,
  NO_DEFAULT_TOPIC,
  QUEUE_OFFSETS_FIELD,
  REPEAT_FIELD,
  RESET_REMARK,
  UNKNOWN_EPOCHS,
} from './shared-fields.ts';
