export { answer, INTERNAL_ERROR, refusalOf } from './answer.ts';
export type { ClientConnection } from './client-connection.ts';
export type { ClientCredentials } from './client-credentials.ts';
export type { Outgoing } from './command-to-send.ts';
export { askAddressServer } from './discovery/address-server.ts';
export {
  lookUpAll,
  type NameServerSource,
  NameServerWatch,
} from './discovery/name-server-watch.ts';
export {
  type Answer,
  type Dispatcher,
  type DispatchHooks,
  dispatcher,
  type Handler,
  type Handlers,
  NO_ANSWER,
  OPEN_REQUESTS_MAX,
  type Request,
  type Response,
} from './dispatcher.ts';
export { FrameCutter, type OnFrame } from './frame-cutter.ts';
export { GUESS_MS_MAX, KeptRoutes } from './kept-routes.ts';
export { isKeyRefusal, KeyLayouts } from './key-layouts.ts';
export { TurnCache, TurnQueue } from './limits/costly-requests.ts';
export {
  BUFFER_BYTES_MIN,
  bufferBytesMaxOf,
  connectionsMaxOf,
  type LimitFacts,
  limitMetrics,
  observeLimits,
  SMALL_BUFFER_BYTES,
  tlsConnectionsMaxOf,
} from './limits/limits.ts';
export { type NoteRefusal, overloadOf, refusalMetrics, refusalsOf } from './limits/refusals.ts';
export { SharedLimits } from './limits/shared-limits.ts';
export { probeOf, SilenceWatch } from './limits/silence-watch.ts';
export { heldBytesOf, WaitingBodies } from './limits/waiting-bodies.ts';
export { NameServerClient, type RouteLookup } from './name-server-client.ts';
export { PeerSender } from './peer-sender.ts';
export {
  isStandbyRefusal,
  isStoredUnsafely,
  RemoteRefusal,
  STORED_UNSAFELY,
} from './remote-refusal.ts';
export {
  type CallObserver,
  type CallOptions,
  RemotingClient,
  type RemotingClientOptions,
  type Reply,
  type TypedRequest,
  type TypedRow,
} from './remoting-client.ts';
export { requestMetrics, requestSeries, timeRequests } from './request-times.ts';
export {
  overTls,
  plainOf,
  secured,
  signing,
  withinGroup,
} from './secured-runtime.ts';
export {
  type FastHandler,
  RemotingServer,
  type ServerCounts,
  type ServerOptions,
  type ServerParts,
} from './server.ts';
export { type ListenerOptions, ServerConnection } from './server-connection.ts';
export { SIGNED_PART_BYTES } from './signatures/large-frames.ts';
export { clientTls, type TlsOptions } from './tls-client.ts';
export { type ServerTls, serveTls } from './tls-server.ts';
export { clientTlsOf, serverTlsOf } from './tls-settings.ts';
export type { EndingTurn } from './turn.ts';
