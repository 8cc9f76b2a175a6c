/** The models reach the states that they are made for, and can fail. */
import { afterEach, expect, test, vi } from 'vitest';
import { KeyFile, PasswordKeys, ReplicaGate } from '../../broker/mod.ts';
import { journalRecord } from '../../protocol/bodies/mod.ts';
import { MessageStore } from '../../store/mod.ts';
import { liveWholeLife } from './life.ts';
import type { EncryptionModel } from './models/encryption-model.ts';
import type { PasswordKeyModel } from './models/password-key-model.ts';
import type { PriorityModel } from './models/priority-model.ts';

afterEach(() => void vi.restoreAllMocks());

test('messages overtake others, and come again after a suspension', async () => {
  const { models, violation } = await liveWholeLife(1, ['many faults at once'], {
    features: ['priorities'],
  });
  const { overtaking, resumed } = models.get('priorities') as PriorityModel;
  expect(violation).toBeUndefined();
  expect(Math.min(overtaking, resumed)).toBeGreaterThan(0);
});

test('the check fails if replicas do not copy what has left the log', async () => {
  const open = MessageStore.open.bind(MessageStore);
  vi.spyOn(MessageStore, 'open').mockImplementation(async (runtime, options) => {
    const store = await open(runtime, options);
    store.compactedTransfer.takeAll = store.compactedTransfer.complete = () => Promise.resolve();
    return store;
  });
  const { violation } = await liveWholeLife(1, ['disk replaced after the retention'], {
    features: ['compacted'],
  });
  expect(violation).toMatch(/was at \d+|the idle topic is empty/);
});

test('the check fails if replicas do not get the tenants', async () => {
  const decode = journalRecord.decode.bind(journalRecord);
  vi.spyOn(journalRecord, 'decode').mockImplementation((bytes) => ({
    ...decode(bytes),
    tenants: undefined,
  }));
  const { violation } = await liveWholeLife(1, ['master and leading controller frozen'], {
    features: ['tenants'],
  });
  expect(violation).toMatch(/the tenant \w+ is lost/);
});

test('keys are dropped during a life, and the check fails if they are not used', async () => {
  const live = () =>
    liveWholeLife(1, ['many faults at once'], { features: ['backups', 'encryption'] });
  const { models, violation } = await live();
  expect(violation).toBeUndefined();
  expect((models.get('encryption') as EncryptionModel).dropped).toBeGreaterThan(0);
  vi.spyOn(KeyFile.prototype, 'require').mockReturnValue(undefined);
  expect((await live()).violation).toContain('the bucket has plain text');
});

test("the servers' password changes during a life, and the check fails if it gives no key", async () => {
  const live = () =>
    liveWholeLife(1, ['many faults at once'], {
      features: ['backups', 'password keys'],
    });
  const { models, violation } = await live();
  expect(violation).toBeUndefined();
  expect((models.get('password keys') as PasswordKeyModel).dropped).toBeGreaterThan(0);
  vi.spyOn(PasswordKeys.prototype, 'current', 'get').mockReturnValue(undefined);
  expect((await live()).violation).toContain('has a password in');
});

test('the check fails if a stranger can copy the log', async () => {
  vi.spyOn(ReplicaGate.prototype, 'accept').mockImplementation((connection, admit) =>
    admit(connection),
  );
  const { violation } = await liveWholeLife(1, ['many faults at once'], {
    mode: 'configured',
    features: ['servers sign in'],
  });
  expect(violation).toContain('answers a stranger');
});
