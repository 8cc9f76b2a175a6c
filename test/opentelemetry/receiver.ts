/** Receives OTLP with the HTTP/2 of Node, and keeps the requests as they are. */
import { createServer, type ServerHttp2Session } from 'node:http2';

export interface Receiver extends Disposable {
  readonly requests: Buffer[];
}

export async function startReceiver(host: string): Promise<Receiver> {
  const requests: Buffer[] = [];
  const sessions: ServerHttp2Session[] = [];
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      if (!request.aborted) requests.push(Buffer.concat(chunks).subarray(5));
      response.writeHead(200, { 'content-type': 'application/grpc' });
      response.addTrailers({ 'grpc-status': '0' });
      response.end(Buffer.alloc(5));
    });
  });
  server.on('session', (session) => sessions.push(session));
  await new Promise<void>((resolve) => void server.listen(4317, host, resolve));
  return {
    requests,
    [Symbol.dispose]() {
      server.close();
      for (const session of sessions) session.destroy();
    },
  };
}
