export { skipPlainWords } from './bytes/byte-template.ts';
export { copyShort, hasBytesAt } from './bytes/copy-compare.ts';
export { crc32, extendCrc, fullCrc, joinCrcs, loadNativeCrc32, maskCrc } from './bytes/crc32.ts';
export type { ViewedBuffer } from './bytes/data-view.ts';
export { allocateWithView, unpooledBytes, ViewCache, viewOf } from './bytes/data-view.ts';
export { parseDecimal } from './bytes/decimal.ts';
export { javaHash, javaHashBytes } from './bytes/hash.ts';
export {
  clampLong,
  type Int64,
  int64Of,
  readInt,
  readLong,
  readViewLong,
  writeLong,
  writeViewLong,
} from './bytes/int64.ts';
export { rememberingLast, TextCache } from './bytes/text-cache.ts';
export {
  type Boundary,
  type Field,
} from './codecs/fields.ts';
export {
  type Described,
  type HeaderCodec,
  type HeaderOf,
  type HeaderRow,
} from './codecs/header.ts';
export { malformed, putText, WIRE, WireReader, WireWriter } from './codecs/protobuf-wire.ts';
export { countedBytes, type DiskLevels, fillOf, USUAL_LEVELS, usedRatioAt } from './disk-levels.ts';
export {
  FATE_FIELD,
  Failure,
  type FailureName,
  type Fate,
  failures,
  fateOfAnswer,
  findFailure,
  WITHHELD_RECORD,
} from './failures/failures.ts';
export {
  type ResponseCodeName,
  responseCodeName,
  responseCodes,
} from './failures/response-codes.ts';
export { type Evaluate, readExpression } from './filters/expression.ts';
export { FAILED } from './filters/values.ts';
export { FilterSyntaxError } from './filters/words.ts';
export { binaryField, Piece, putDecimal, putHex16 } from './frames/answer-writer.ts';
export {
  ANSWER_FLAG,
  type Command,
  decodeCommand,
  EncodedCommand,
  encodeCommand,
  followsGoAway,
  isOneway,
  isResponse,
  NO_BODY,
  ONEWAY_FLAG,
  type Serialization,
  VERSION,
} from './frames/command.ts';
export {
  type CommandHeader,
  MalformedFrame,
  NO_FIELDS,
  type WireFields,
} from './frames/command-header.ts';
export {
  JAVA,
  type LanguageName,
  languageCode,
  languageName,
  NODE_JS,
  versionName,
  versionNumber,
} from './frames/peer-software.ts';
export {
  ACCESS_FIELDS,
  ACCESS_KEY,
  CLIENT_ADDRESS,
  CLIENT_ID,
  CLIENT_USER,
  type Credentials,
  ENFORCES_RULES,
  isSignedWith,
  isTextSignedWith,
  PERSON,
  roleCredentials,
  SECURITY_TOKEN,
  SERVER_ROLES,
  type ServerRole,
  SIGNATURE,
  signatureOf,
  signed,
  signedTextsOf,
} from './frames/signature.ts';
export {
  type Json,
  type JsonObject,
  type Printable,
  parseLenient,
  printJson,
} from './json/json.ts';
export { splitList } from './json/json-split.ts';
export { copyUnescaped } from './json/json-unescape.ts';
export {
  BatchCursor,
  type BatchItem,
  countBatch,
  decodeBatch,
  encodeBatch,
  messagesIn,
  WHOLE_BATCH,
} from './messages/batch.ts';
export { CODECS, type Codec, compress, compressAside, decompress } from './messages/compression.ts';
export * from './messages/dead-letters.ts';
export { decompressAside } from './messages/decompress-aside.ts';
export * from './messages/delay-levels.ts';
export { findIp, formatIp, type Host, hostBytes, parseIp } from './messages/host.ts';
export { type InflatingMachine, inflatedBytesMaxOf, inflateInTurn } from './messages/inflation.ts';
export * from './messages/light-names.ts';
export {
  mayBeMadeWithin,
  offsetMessageId,
  offsetMessageIds,
  parseOffsetMessageId,
  type StoredAt,
  type UniqueKeys,
  uniqueKeys,
} from './messages/message-id.ts';
export {
  decodeHandle,
  encodeHandle,
  type RecallHandle,
  readRecallKey,
  recallKey,
} from './messages/recall-handle.ts';
export * from './messages/receipt-handle.ts';
export {
  type DecodedRecord,
  decodeRecord,
  decodeRecords,
  encodeRecord,
  hasRoomForRecord,
  MAGIC_BLANK,
  MAGIC_V1,
  MAGIC_V2,
  RECORD,
  RECORD_BYTES_MIN,
  RecordView,
  type StoredMessage,
} from './messages/record.ts';
export { endsWithSeal, RecordSeal, SEAL_BYTES, sealStartOf } from './messages/record-seal.ts';
export { decodeLastKey, encodeLastKey, INDEX_TYPE } from './messages/search-key.ts';
export {
  LARGE_PULL_FACTOR,
  PERMISSION,
  PULL_FLAG,
  SYS_FLAG,
  UNIT_SUBSCRIPTION,
} from './messages/sys-flag.ts';
export { parseTagExpression, splitTagExpression } from './messages/tag-expression.ts';
export * from './messages/topic-names.ts';
export * from './messages/waiting.ts';
export { PRIORITY_MAX, priorityOf } from './properties/priority.ts';
export {
  formatProperties,
  formatProperty,
  hasAnyProperty,
  NAME_SEPARATOR,
  PROPERTIES_BYTES_MAX,
  PROPERTY_SEPARATOR,
  type Properties,
  parseProperties,
} from './properties/properties.ts';
export {
  PropertyList,
  type PropertyLookup,
} from './properties/property-list.ts';
export {
  DELAY_PROPERTIES,
  isReservedProperty,
  ORIGIN_PROPERTIES,
  PROPERTY,
  PropertyNames,
  TIME_PROPERTIES,
} from './properties/property-names.ts';
export {
  fitProperties,
  SENT_PROPERTIES_BYTES_MAX,
  sentBytesOf,
} from './properties/property-room.ts';
export { PropertyScan } from './properties/property-scan.ts';
export {
  CONTEXT_LENGTH,
  findContextText,
  isSampled,
  parseContext,
  TRACE_PARENT,
  type TraceContext,
} from './properties/trace-context.ts';
export {
  countQueues,
  findKeyQueue,
  findPlacingKey,
  type KeyQueue,
  keyHashOf,
  type MessageKeys,
  queueIndexOf,
  queueIndexOfHash,
} from './rebalance/key-queues.ts';
export {
  type AllocationRequest,
  allocateQueues,
  averageShare,
} from './rebalance/queue-allocation.ts';
export * from './requests/mod.ts';
export { ANY_EPOCH } from './requests/operations.ts';
export { describeRestoreRoom, findRestoreRoom } from './restore-room.ts';
export { HeaderScan, HeaderScans } from './scanning/header-scan.ts';
export { NamedFields } from './scanning/named-fields.ts';
export { type PartCheck, ScannedSignature, SigningKey } from './scanning/scanned-signature.ts';
export {
  JOB_BYTES,
  JOBS_PER_WAKE_UP,
  SignatureJobs,
  SignatureVerifier,
} from './scanning/signature-jobs.ts';
