export { WireWriter } from '../protocol/mod.ts';
export { type CallName, calls, SERVICE_PATH } from './api/calls.ts';
export type { Decoded, MessageCodec, Written } from './api/protobuf.ts';
export { codeName } from './api/status.ts';
export { isLocalMode, type ProxyConfig, proxySchema } from './config.ts';
export { type RunningProxy, startProxy } from './main.ts';
