/** No server opens a port or calls a peer around the code that checks, signs and encrypts. */
import { expect, test } from 'vitest';
import { readTree } from '../tools/tree.ts';

const ROLES = ['broker', 'cli/container/server', 'controller', 'nameserver', 'proxy'];
const sources = readTree().filter(
  ({ path }) => ROLES.some((role) => path.startsWith(`${role}/`)) && /(?<!\.test)\.ts$/.test(path),
);
const filesWith = (pattern: RegExp): string[] =>
  sources.flatMap(({ path, text }) => (pattern.test(text) ? path : [])).sort();
const mains = ROLES.map((role) => `${role}/main.ts`);
const servers = mains.map((path) => path.replace('broker/main', 'broker/kernel/server'));

test('each role secures its runtime, and opens its servers in one file, with an access check', () => {
  expect(filesWith(/const runtime = secured\(\s*machine,/)).toEqual(mains);
  expect(filesWith(/RemotingServer\.listen\(/)).toEqual(servers);
  expect(
    filesWith(/reads\.after\(brokerAccess\(|access: configuredAccess\(|new ProxyAccess\(/),
  ).toEqual(servers);
});

test('only the group port and the replication port use the network themselves', () => {
  // The first passes connections to the checked server; the second has its gate.
  const groupPort = 'broker/features/group-address/group-port.ts';
  const gate = 'broker/replication/replica-gate.ts';
  expect(filesWith(/network\.listen\(/)).toEqual([groupPort, 'broker/replication/replicas.ts']);
  expect(filesWith(/network\.dial\(/)).toEqual([groupPort, gate]);
  // Issuers of tokens are called by HTTPS, not with the TLS of the servers.
  expect(filesWith(/plainOf\(/)).toEqual([
    'broker/features/group-address/feature.ts',
    'broker/kernel/server.ts',
    gate,
    'proxy/main.ts',
  ]);
});
