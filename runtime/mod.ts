export { offAbort, onAbort } from './abort.ts';
export { type BackOff, backOffMs, jittered } from './back-off.ts';
export {
  afterDue,
  type Clock,
  continueSoon,
  type DueClock,
  dueClockOf,
  dueSleepMs,
  endOfTurn,
  sleep,
  type Timer,
} from './clock.ts';
export { ConnectionDuplex } from './connection-duplex.ts';
export {
  AssertionError,
  assert,
  CONTAINED,
  changeState,
  FatalError,
  failedChange,
  InternalErrors,
} from './containment.ts';
export type {
  BackgroundDisk,
  FileRange,
  FileWrite,
  RunningWrites,
  SyncDone,
  Unsynced,
} from './disk.ts';
export {
  type Disk,
  DiskError,
  type DiskErrorCode,
  type DiskSpace,
  type FolderEntry,
  type FolderLock,
  type OpenFile,
  type ReadDone,
} from './disk.ts';
export { makeDurableFolder, readBytes, readText, replaceFile } from './durable-file.ts';
export { showJson, showText } from './escaping.ts';
export { freeBuffer, freeMemoryOf, prepareToFreeBuffers } from './free-buffer.ts';
export {
  exchange,
  type HttpAnswer,
  HttpClient,
  type HttpRequest,
  SLICE_BYTES,
} from './http.ts';
export type { HttpParts } from './http-connections.ts';
export { BoundedMap } from './limits/bounded-map.ts';
export { inBatches, inParallel, Semaphore } from './limits/concurrency.ts';
export { ConnectionLimit } from './limits/connection-limit.ts';
export { DueSteps, DueWork, Lanes } from './limits/due-work.ts';
export { FairShares, type TimeAccount } from './limits/fair-shares.ts';
export {
  type InputSource,
  InputWait,
  OVERLOAD_REASON,
  Overload,
  SUSPECT_MS,
  WAIT_MS_MAX,
} from './limits/overload.ts';
export { Holders, Shares } from './limits/shares.ts';
export type { Facts, Log } from './log.ts';
export { andThen, awaiting } from './maybe-promise.ts';
export { findNearest } from './nearest.ts';
export {
  type Address,
  type Connection,
  type ConnectionEvents,
  formatAddress,
  type ListenAddress,
  type Listener,
  type Network,
  NetworkError,
  type NetworkErrorCode,
  parseAddress,
  type ReleasedSocket,
  splitAddresses,
} from './network.ts';
export { type Random, uuid } from './random.ts';
export type { Runtime, SecondThread } from './runtime.ts';
export { SampledWarning } from './sampled-warning.ts';
export {
  ITEMS_PER_SLICE,
  inParts,
  runAtOnce,
  SlicedJob,
  type Slices,
  visitInSlices,
} from './slices.ts';
export type { StreamWriter } from './stream-connection.ts';
export { StreamConnection, type StreamParts } from './stream-connection.ts';
export { take } from './take.ts';
export { startTimeout } from './timeout.ts';
export {
  Certificates,
  contextOf,
  type PemFiles,
  TlsError,
  whyUntrusted,
} from './tls/certificates.ts';
export {
  namesIn,
  openSslNameOf,
  RECONNECT_BEFORE_MS,
  TLS_CIPHERS,
  TLS_VERSIONS,
  type TlsPeer,
  tlsVersionsOf,
  UNNAMED_PEER,
} from './tls/handshake.ts';
export { makeCertificate } from './tls/make-certificate.ts';
export { tlsModule } from './tls/tls-module.ts';
export type { KeyPair } from './tls/x509.ts';
export {
  decodeFile,
  findMisreadLine,
  isMisread,
  NOT_UTF8,
  readTypedText,
  requireAsciiValues,
  requireTypedText,
  typedValueOf,
} from './typed-text.ts';
