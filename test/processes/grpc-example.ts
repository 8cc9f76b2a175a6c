/** Runs the gRPC example of the README. */
import { fileURLToPath } from 'node:url';
import { Running } from './running.ts';

const EXAMPLE = fileURLToPath(new URL('../../examples/grpc-client.mjs', import.meta.url));

/** Returns its output. */
export async function runGrpcExample(endpoint: string): Promise<string> {
  await using example = new Running([process.execPath, EXAMPLE, endpoint]);
  return await example.done();
}
