import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { health } from '../commands/health.ts';
import { findHealthCheck } from './health-checks.ts';
import { commandOf } from './script-line.ts';

async function listen() {
  const server = createServer((_, answer) => answer.writeHead(503).end('it has no name server'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { server, port: String((server.address() as AddressInfo).port) };
}

test.each([
  'nc -z 127.0.0.1 PORT || exit 1',
  'nc -zv -w 2 127.0.0.1 PORT >/dev/null 2>&1',
  "timeout 1 bash -c 'echo > /dev/tcp/127.0.0.1/PORT'",
  'bash -c "</dev/tcp/127.0.0.1/PORT"',
  'exec 3<>/dev/tcp/127.0.0.1/PORT',
  'netstat -an | grep PORT',
  "ss -ltn|grep -q ':PORT'",
])('%s passes only while the port is open', async (line) => {
  const { server, port } = await listen();
  const check = findHealthCheck(commandOf(['/bin/sh', '-c', line.replace('PORT', port)]));
  await check?.();
  await once(server.close(), 'close');
  await expect(check?.()).rejects.toThrow('Cannot connect');
});

test('gantry health says why a server is not ready', async () => {
  const { server, port } = await listen();
  await expect(health(`127.0.0.1:${port}`)).rejects.toThrow('not ready: it has no name server');
  await once(server.close(), 'close');
  await expect(health(`127.0.0.1:${port}`)).rejects.toMatchObject({ exit: 'Failed' });
  await expect(health('8090')).rejects.toThrow('expected host:port');
});
