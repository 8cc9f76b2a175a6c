export { type Call, GRPC_STATUS, type Method } from './call.ts';
export { GrpcClient } from './client.ts';
export type {
  BodyReader,
  HttpCall,
  HttpService,
  LateAnswer,
  RefusalStatus,
  RequestHead,
  ResponseHeaders,
} from './http-call.ts';
export { GrpcServer, type GrpcServerOptions } from './server.ts';
