export { nodeClock } from './clock.ts';
export { consoleLog } from './console-log.ts';
export { countCores } from './cores.ts';
export { nodeDisk } from './disk.ts';
export { sendFetchByProxy } from './https-proxy.ts';
export { type NodeRuntimeOptions, nodeRuntime, nodeRuntimeWith } from './node-runtime.ts';
export { nodeSecondThread } from './threads.ts';
