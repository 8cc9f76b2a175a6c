export { localProcesses } from '../pods/local-process.ts';
export { type Prepared, prepare } from './cluster.ts';
export { requirePage } from './dashboard.ts';
export { requireAddresses } from './listen-addresses.ts';
export { isFree } from './port-owner.ts';
