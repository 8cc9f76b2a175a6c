/** Serves the built site on loopback, for a preview and for the test in a browser. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import { extname, join } from 'node:path';

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.css': 'text/css',
  '.js': 'text/javascript',
  '.json': 'application/json',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
};

export async function serveSite(folder: string, base: string, port: number): Promise<Server> {
  const server = createServer((request, response) => {
    // The parser removes each `..`, so the path cannot leave the folder.
    const pathname = URL.parse(request.url ?? '', 'http://127.0.0.1')?.pathname ?? '';
    if (!pathname.startsWith(base)) return void response.writeHead(404).end();
    const file = join(folder, pathname.replace(/\/$/, '/index.html').slice(base.length));
    const headers = { 'content-type': TYPES[extname(file)] ?? 'text/plain' };
    readFile(file).then(
      (bytes) => response.writeHead(200, headers).end(bytes),
      () => response.writeHead(404).end(),
    );
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return server;
}
