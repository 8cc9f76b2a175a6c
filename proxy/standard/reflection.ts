/** Server reflection, by which tools such as grpcurl learn the methods and their messages. */
import { GRPC_STATUS, type Method } from '../../network/grpc/mod.ts';
import { calls, respond, SERVICE_NAME } from '../api/calls.ts';
import {
  bytes,
  type Decoded,
  int,
  message,
  optional,
  repeated,
  text,
  type Written,
} from '../api/protobuf.ts';
import { type DescribedFile, describeService, GOOGLE_FILES } from './descriptors.ts';
import { HEALTH_NAME, healthCalls } from './health.ts';
import { standardMethod } from './methods.ts';

/** The fields that ask for extensions are left out, because the proxy has no extensions. */
const request = message({
  host: [1, text],
  fileByFilename: [3, optional(text)],
  fileContainingSymbol: [4, optional(text)],
  listServices: [7, optional(text)],
});

const response = message({
  validHost: [1, text],
  originalRequest: [2, request],
  fileDescriptorResponse: [4, message({ fileDescriptorProto: [1, repeated(bytes)] })],
  listServicesResponse: [6, message({ service: [1, repeated(message({ name: [1, text] }))] })],
  errorResponse: [7, message({ errorCode: [1, int], errorMessage: [2, text] })],
});

const SERVICES = { [SERVICE_NAME]: calls, [HEALTH_NAME]: healthCalls };

/** The reflection methods, with their paths. Both versions of the protocol have the same messages. */
export function reflectionMethods(): [string, Method][] {
  let files: DescribedFile[] | undefined;
  const method = standardMethod({ request, streams: 'both' }, (asked, call) => {
    files ??= Object.entries(SERVICES).map(([name, rows]) => describeService(name, rows));
    const echo = { validHost: asked.host, originalRequest: asked };
    respond(call, response, { ...echo, ...answer(asked, [...files, ...GOOGLE_FILES]) });
  });
  return ['v1', 'v1alpha'].map((version) => [
    `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`,
    method,
  ]);
}

function answer(
  { fileByFilename, fileContainingSymbol, listServices }: Decoded<typeof request>,
  files: readonly DescribedFile[],
): Written<Decoded<typeof response>> {
  if (listServices !== undefined) {
    return { listServicesResponse: { service: Object.keys(SERVICES).map((name) => ({ name })) } };
  }
  const contains = (symbol: string): boolean => `${fileContainingSymbol}.`.startsWith(`${symbol}.`);
  const file = files.find(({ name, symbols }) => name === fileByFilename || symbols.some(contains));
  if (file === undefined) {
    const errorMessage = 'Cannot find such a file, symbol or extension';
    return { errorResponse: { errorCode: GRPC_STATUS.NOT_FOUND, errorMessage } };
  }
  const withDependencies = GOOGLE_FILES.includes(file) ? [file] : [file, ...GOOGLE_FILES];
  return {
    fileDescriptorResponse: { fileDescriptorProto: withDependencies.map((it) => it.bytes) },
  };
}
