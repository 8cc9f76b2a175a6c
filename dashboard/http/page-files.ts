/** Serves the page's few files from memory. A request's path is never used to access the disk. */
import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import type { FastifyInstance } from 'fastify';
import { type Disk, readBytes } from '../../runtime/mod.ts';

const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
};

export function addPageFiles(server: FastifyInstance, disk: Disk, folder: string): void {
  const names = disk.list(folder).map(({ name }) => name);
  if (!names.includes('index.html')) {
    throw new Error(`Cannot serve the dashboard: ${folder} has no page; run \`npm run build\``);
  }
  for (const name of names) {
    const type = TYPES[name.slice(name.lastIndexOf('.') + 1)];
    if (type === undefined) continue;
    const plain = readBytes(disk, `${folder}/${name}`);
    const compressed = gzipSync(plain, { level: 9 });
    const etag = `W/"${createHash('sha256').update(plain).digest('base64url')}"`;
    server.get(name === 'index.html' ? '/' : `/${name}`, ({ headers }, reply) => {
      reply.type(type).headers({ etag, 'cache-control': 'no-cache', vary: 'accept-encoding' });
      if (headers['if-none-match'] === etag) return reply.code(304).send();
      if (headers['accept-encoding']?.includes('gzip') !== true) return reply.send(plain);
      return reply.header('content-encoding', 'gzip').send(compressed);
    });
  }
}
