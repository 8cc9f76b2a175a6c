import { expect, test } from 'vitest';
import { readObject } from '../reading/read-object.ts';

function refusalOf(spec: object): string | undefined {
  const read = readObject('RocketMQCluster', {
    apiVersion: 'gantrymq.io/v1',
    kind: 'RocketMQCluster',
    metadata: { name: 'it' },
    spec: { brokerSets: [{ name: 'a' }], ...spec },
  });
  return 'manifest' in read ? undefined : read.message;
}

test.each(['0.3.0', '0.4.0-rc.1', '0.10.0', '0.20.1', '1.0.0', '10.1.0'])(
  'version %s is accepted',
  (version) => {
    expect(refusalOf({ version })).toBeUndefined();
  },
);

test.each([
  ['spec.version', { version: '0.2.0' }],
  ['spec.nameServer.version', { nameServer: { version: '0.1.0' } }],
  ['spec.controller.version', { controller: { version: '0.0.9' } }],
  ['spec.brokerSets[0].version', { brokerSets: [{ name: 'a', version: '0.2.9' }] }],
  ['spec.proxy.version', { proxy: { version: '0.2.0' } }],
  ['spec.dashboard.version', { dashboard: { version: '0.2.0' } }],
])('%s below 0.3.0 is refused', (path, spec) => {
  expect(refusalOf(spec)).toBe(`${path}: expected 0.3.0 or later`);
});
