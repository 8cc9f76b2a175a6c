import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseRange } from '../../network/access/mod.ts';
import { clientAddressOf } from './gate.ts';

const PROXIES = ['10.0.0.0/8', 'fd00::/8'].flatMap((text) => parseRange(text) ?? []);

test('what a browser writes does not count, behind any number of proxies', async () => {
  const proxy = fc.constantFrom('10.1.2.3', '::ffff:10.0.0.1', 'fd00::7');
  const written = fc.array(fc.oneof(fc.string(), fc.ipV4(), proxy));
  await fc.assert(
    fc.property(written, fc.array(proxy, { maxLength: 3 }), (claimed, proxies) => {
      const hops = [...claimed, '192.0.2.1', ...proxies];
      const peer = hops.pop() ?? '';
      expect(clientAddressOf(peer, hops.join(', '), PROXIES).client).toBe('192.0.2.1');
    }),
  );
});

test.each([
  ['192.0.2.1:50123', '192.0.2.1'],
  ['[2001:DB8:0::1]:443', '2001:db8::1'],
  ['::ffff:192.0.2.1', '192.0.2.1'],
  ['10.0.0.9', '10.0.0.9'],
  ['192.0.2.1, unknown', '10.0.0.1'],
  ['', '10.0.0.1'],
])('"%s" from a proxy means %s', (header, client) => {
  expect(clientAddressOf('10.0.0.1', header, PROXIES).client).toBe(client);
});

test('in any chain of proxies, there is a warning exactly if the person is not found', async () => {
  const chains = fc.array(fc.constantFrom('10.0.0.1', '198.51.100.1'), { maxLength: 4 });
  await fc.assert(
    fc.property(fc.constantFrom('192.0.2.1', '10.0.0.2'), chains, (first, proxies) => {
      // If the first hop is a proxy, it has set no header.
      const hops = [first, ...proxies];
      const { client, warning } = clientAddressOf(hops.pop() ?? '', hops.join(), PROXIES);
      expect(warning === undefined).toBe(client === '192.0.2.1');
    }),
  );
});
