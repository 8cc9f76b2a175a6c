export { isLocalMode, type ProxyConfig, proxySchema } from './config.ts';
export { type RunningProxy, startProxy } from './main.ts';
