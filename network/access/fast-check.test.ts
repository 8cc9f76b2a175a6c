import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { StoredUser } from '../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  type Command,
  decodeCommand,
  encodeCommand,
  HeaderScan,
  type SigningKey,
  signed,
} from '../../protocol/mod.ts';
import { meter } from '../../runtime/metrics/mod.ts';
import { runsOf } from '../../test/levels/level.ts';
import { Simulation } from '../../test/simulation/mod.ts';
import { accessMetrics } from './audit.ts';
import { FastCheck } from './fast-check.ts';
import { RemotingGuard } from './remoting-guard.ts';
import type { AccessSettings } from './settings.ts';

const allow = (resource: string, action: string, ...sourceIps: string[]) => ({
  resource,
  actions: [action],
  decision: 'Allow',
  sourceIps,
});
const entries = [
  allow('Topic:orders', 'All'),
  allow('Topic:near', 'All', '10.0.0.1'),
  allow('Group:billing', 'Sub'),
];
const normal = { userType: 'Normal', userStatus: 'enable', policies: [{ entries }] };
const users = new Map<string, StoredUser>([
  ['shop', { ...normal, password: 'first', otherPassword: 'long é'.repeat(20) }],
  ['off', { ...normal, password: 'first', userStatus: 'disable' }],
  ['root', { ...normal, password: 'first', userType: 'Super' }],
]);
const findUser = (name: string) => users.get(name);

function checks() {
  const { clock, random, log } = new Simulation(1).host('broker').boot();
  let nowMs = 0;
  clock.monotonicMs = () => nowMs;
  const context = { clusterName: 'cluster', topicAt: () => undefined };
  const settings = {
    authorizationEnabled: true,
    authenticationWhitelist: '',
    authorizationWhitelist: '',
  } as AccessSettings;
  const metrics = meter(accessMetrics);
  const tables = [brokerRequests];
  const remoting = new RemotingGuard({ clock, random, log, metrics, settings, tables, ...context });
  const parts = { guard: remoting.guard, context, findUser };
  const fast = new Map(
    (['SEND_MESSAGE_V2', 'PULL_MESSAGE'] as const).map((name) => [
      brokerRequests[name].code as number,
      new FastCheck(parts, name, brokerRequests[name]),
    ]),
  );
  const scan = new HeaderScan();
  /** The decisions of the fast check and of the guard. */
  const decide = (frame: Buffer, host: string, key?: SigningKey): [boolean, boolean] => {
    const buffer = Buffer.concat([Buffer.from('junk'), frame]);
    const isScanned = scan.scan(buffer, 4, buffer.length);
    const peer = { remote: { host, port: 1 }, closed: false, close() {} };
    // So that failed sign-ins do not make the next one wait.
    nowMs += 1000;
    const refusal = remoting.check(decodeCommand(frame), peer, findUser);
    return [
      isScanned && fast.get(scan.code)?.allows(scan, buffer, remoting.signInOf(peer), key) === true,
      !refusal,
    ];
  };
  return Object.assign(decide, { lastSendKey: () => fast.get(310)?.signingKey });
}

const mostly = (usual: string, ...others: string[]) =>
  fc.constantFrom(usual, usual, usual, ...others);

const requests = fc.record({
  isSend: fc.boolean(),
  serialization: fc.constantFrom('JSON', 'ROCKETMQ'),
  accessKey: mostly('shop', 'root', 'root', 'off', 'nobody'),
  secretKey: mostly('first', 'long é'.repeat(20), 'wrong'),
  topic: mostly('orders', 'near', 'secret', '%RETRY%billing', '%RETRY%other'),
  group: mostly('billing', 'other'),
  client: fc.option(
    fc.record({
      gantryClientUser: mostly('shop', 'off', 'nobody'),
      gantryClientAddress: mostly('10.0.0.1:5', '10.0.0.2:5'),
    }),
    { freq: 2 },
  ),
  more: fc.dictionary(
    fc.stringMatching(/^[A-Z_z][a-z]{0,3}$/),
    fc.oneof(
      fc.string({ unit: 'grapheme', minLength: 1 }),
      fc.string({
        unit: fc.constantFrom(...'ab]u0é\u0001\u0002\u000e\u001f\\"'.split('')),
        minLength: 1,
      }),
    ),
    { maxKeys: 4 },
  ),
  /** Java clients add these fields after they have signed. */
  zone: fc.constantFrom({}, { __ZONE_NAME: 'a' }, { __ZONE_MODE: 'true', __ZONE_NAME: 'b' }),
  body: fc.uint8Array({ maxLength: 200 }),
  host: mostly('10.0.0.1', '10.0.0.2'),
});
type Request = typeof requests extends fc.Arbitrary<infer T> ? T : never;

function frameOf(request: Request): Buffer {
  const { isSend, topic, group, client, more, serialization } = request;
  const named = isSend
    ? { b: topic, a: group, i: 'A\u0001b/\u0002' }
    : { topic, consumerGroup: group };
  const command = {
    code: isSend ? 310 : 11,
    language: 0,
    version: 479,
    opaque: 1,
    flag: 0,
    fields: { ...more, ...named, ...client },
    body: Buffer.from(request.body),
    serialization,
  } as Command;
  const fields = { ...signed(command, request).fields, ...request.zone };
  return encodeCommand({ ...command, fields });
}

test('decides like the guard, whatever requests came before', async () => {
  const decide = checks();
  const seen = new Set<boolean>();
  const property = fc.property(fc.array(requests, { minLength: 10 }), (list) => {
    for (const request of list) {
      const [fast, ordinary] = decide(frameOf(request), request.host);
      // Only a proxy names a client. For others, the guard ignores the fields.
      const isUsual = request.client === null || request.accessKey === 'root';
      expect(fast).toBe(ordinary && isUsual && !request.topic.startsWith('%RETRY%'));
      seen.add(fast);
    }
  });
  await fc.assert(property);
  expect(seen.size).toBe(2);
});

test('allows no changed frame that the guard refuses, also right after the unchanged one', async () => {
  const decide = checks();
  const byte = fc.constantFrom(...Buffer.from('abAS0/+='));
  await fc.assert(
    fc.property(requests, byte, (request, value) => {
      const frame = frameOf(request);
      for (let at = 8; at < frame.length; at += 3) {
        const changed = Buffer.from(frame).fill(value, at, at + 1);
        if (!new HeaderScan().scan(changed, 0, changed.length)) continue;
        decide(frame, request.host);
        expect(decide(changed, request.host)).not.toEqual([true, false]);
      }
    }),
    { numRuns: runsOf(25) },
  );
});

test('follows a change of a user at once, and leaves large frames to the guard', async () => {
  const decide = checks();
  const [sample] = (await fc.sample(requests, { numRuns: 1 })) as [Request];
  const request = { ...sample, isSend: true, accessKey: 'new', secretKey: 'p', client: null };
  const frame = frameOf({ ...request, topic: 'orders' });
  users.set('new', { ...normal, password: 'p' });
  expect(decide(frame, '10.0.0.1')).toEqual([true, true]);
  const large = frameOf({ ...request, topic: 'orders', body: new Uint8Array(32_768) });
  expect(decide(large, '10.0.0.1')).toEqual([false, true]);
  for (const change of [{ policies: [] }, { password: 'q' }]) {
    users.set('new', { ...normal, password: 'p', ...change });
    expect(decide(frame, '10.0.0.1')).toEqual([false, false]);
  }
});

test('a verified key counts only while it is a key of the signer, and rules still apply', async () => {
  const decide = checks();
  const [sample] = (await fc.sample(requests, { numRuns: 1 })) as [Request];
  const usual = { ...sample, isSend: true, accessKey: 'new', secretKey: 'p', topic: 'orders' };
  const allows = (change: object, key?: SigningKey) =>
    decide(frameOf({ ...usual, client: null, ...change }), '10.0.0.1', key)[0];
  users.set('new', { ...normal, password: 'p' });
  allows({});
  const key = decide.lastSendKey();
  expect(allows({ secretKey: 'not verified again' }, key)).toBe(true);
  expect(allows({ accessKey: 'root' }, key)).toBe(false);
  expect(allows({ topic: 'secret' }, key)).toBe(false);
  users.set('new', { ...normal, password: 'q' });
  expect(allows({}, key)).toBe(false);
  users.delete('new');
  expect(allows({}, key)).toBe(false);
});

test.each([
  ['root', 'orders', 'name=kim&All=Topic:orders', true],
  ['root', 'secret', 'name=kim&All=Topic:orders', false],
  ['root', 'orders', 'name=kim&Get=*', false],
  ['shop', 'secret', 'name=kim&All=*', false],
  ['root', 'orders', '', false],
  ['root', 'orders', 'name=kim&Fly=*', false],
])(
  '%s sends to %s for the person "%s": only the guard decides, %s',
  (accessKey, b, person, isAllowed) => {
    const check = checks();
    const header = { code: 310, language: 0, version: 479, opaque: 1, flag: 0, fields: { b } };
    const send = { ...header, body: Buffer.from('x'), serialization: 'JSON' } as const;
    const plain = signed(send, { accessKey: 'root', secretKey: 'first' });
    expect(check(encodeCommand(plain), '10.0.0.1')).toEqual([true, true]);
    const named = signed(send, { accessKey, secretKey: 'first', person });
    expect(check(encodeCommand(named), '10.0.0.1')).toEqual([false, isAllowed]);
  },
);
