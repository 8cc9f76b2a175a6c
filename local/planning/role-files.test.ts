import { expect, test } from 'vitest';
import type { LocalProcess } from '../pods/local-process.ts';
import { refusedFiles, remarksOn } from './role-files.ts';

const pod = (role: string, text: string): LocalProcess => ({
  pod: `shop-${role}-0`,
  role,
  args: [],
  env: {},
  files: [{ path: `/etc/${role}.conf`, text }],
  folders: [],
  scratch: [],
  dataFolder: '/data',
  host: '127.0.0.1',
  port: 1,
  probes: { startup: PROBE, readiness: PROBE, liveness: PROBE },
  graceMs: 1,
  hash: '',
});

const PROBE = {
  host: '127.0.0.1',
  port: 1,
  path: '/readyz',
  delayMs: 0,
  periodMs: 1,
  timeoutMs: 1,
  failureThreshold: 1,
};

test('a file is refused as its server would refuse it', () => {
  const text = 'brokerRole=SLAVE\nflushDiskType=ASYNC_FLUSH\n';
  expect(refusedFiles([pod('broker', text)])).toEqual([
    {
      place: 'shop-broker-0',
      path: '',
      message: expect.stringMatching(/^brokerId is 0, which is the master/),
    },
  ]);
});

test('each server is asked of its own keys only', () => {
  const text = 'heldPullsMax=1000\n';
  expect(refusedFiles([pod('broker', text)])).toEqual([]);
  expect(refusedFiles([pod('nameserver', text)])).toHaveLength(1);
  expect(refusedFiles([pod('nameserver', 'listenPort=9876\n')])).toEqual([]);
});

test('what a server takes without effect is said with the reason', () => {
  const text =
    'popReviveMaxAttemptTimes=1000\nsendMessageThreadPoolNums=4\nflushDiskType=SYNC_FLUSH\n';
  expect(remarksOn([pod('broker', text)])).toEqual([
    'shop-broker-0: popReviveMaxAttemptTimes is "1000": a message is copied to its retry topic until that succeeds',
  ]);
});
