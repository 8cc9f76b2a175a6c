export { type Call, GRPC_STATUS, type Method } from './call.ts';
