/** Methods of gRPC's own services. They need no client id, and report errors in the gRPC status. */
import { type Call, GRPC_STATUS, type Method } from '../../network/grpc/mod.ts';
import { MalformedFrame } from '../../protocol/mod.ts';
import type { MessageCodec } from '../api/protobuf.ts';

const REQUEST_BYTES_MAX = 4096;

export function standardMethod<T>(
  { request, streams }: { readonly request: MessageCodec<T>; readonly streams?: string },
  serve: (request: T, call: Call) => void,
): Method {
  return {
    isClientStream: streams === 'both',
    onMessage(call, buffer, start, end) {
      try {
        if (end - start > REQUEST_BYTES_MAX) {
          throw new MalformedFrame(`Expected a request of at most ${REQUEST_BYTES_MAX} bytes`);
        }
        serve(request.decode(buffer, start, end), call);
      } catch (error) {
        if (!(error instanceof MalformedFrame)) throw error;
        call.end(GRPC_STATUS.INVALID_ARGUMENT, error.message);
      }
    },
  };
}
