import { expect, test } from 'vitest';
import { viewOf } from '../bytes/data-view.ts';
import { formatIp, hostBytes, parseIp, readKnownHost, writeHost } from './host.ts';

test('a known host is never taken for another, however alike they are', () => {
  const buffer = Buffer.alloc(20);
  const ips = ['10.0.0.1', 'a00:1::a00:1', 'a00:2::a00:1', '74.0.0.1', '10.0.0.1'];
  for (let port = 0; port < 300; port++) {
    for (const ip of ips) {
      writeHost(buffer, { address: parseIp(ip), port }, 0);
      const host = readKnownHost(buffer, viewOf(buffer), 0, hostBytes(ip.includes(':')));
      expect(`${formatIp(host.address)} ${host.port}`).toBe(`${ip} ${port}`);
    }
  }
});
