export { isLocalMode, type ProxyConfig, proxySchema } from './config.ts';
