export { type Call, GRPC_STATUS, type Method } from './call.ts';
export { GrpcServer, type GrpcServerOptions } from './server.ts';
