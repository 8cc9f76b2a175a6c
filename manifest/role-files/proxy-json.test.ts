import { expect, test } from 'vitest';
import { kinds } from '../kinds/kinds.ts';
import { proxyProperties } from './proxy-json.ts';
import { parseRoleFile } from './role-file.ts';

function propertiesOf(spec: object) {
  const read = kinds.Proxy.read({
    apiVersion: 'gantrymq.io/v1alpha1',
    kind: 'Proxy',
    metadata: { name: 'it' },
    spec,
  });
  if ('problems' in read) throw new Error(JSON.stringify(read.problems));
  return proxyProperties(read.manifest, ['a:1']);
}

test.each([
  [{ port: 80 }, 'it-proxy-remoting.default.svc', '80'],
  [{ advertised: 'mq.example.com:30080' }, 'mq.example.com', '30080'],
  [{ advertised: '[fd00::1]:80' }, 'fd00::1', '80'],
])(
  'with the remoting listener %j, routes name %s',
  (remoting, remotingAccessAddr, remotingAccessPort) => {
    expect(propertiesOf({ listeners: { remoting } })).toMatchObject({
      remotingAccessAddr,
      remotingAccessPort,
    });
  },
);

test.each(['', '{', 'null', '7', '{"a":{}}'])('an edited file with %j has no settings', (text) => {
  expect(parseRoleFile(text, 'rmq-proxy.json')).toEqual({});
});
