/** The models reach the states that they are made for, and can fail. */
import { afterEach, expect, test, vi } from 'vitest';
import { KeyFile, PasswordKeys, ReplicaGate } from '../../../broker/mod.ts';
import { Producer } from '../../../client/mod.ts';
import { journalRecord } from '../../../protocol/bodies/mod.ts';
import { MessageStore } from '../../../store/mod.ts';
import { replace } from '../../planted-defects.ts';
import { Cluster } from './cluster.ts';
import { Visit } from './faults/visit.ts';
import { GroupChecker } from './group-checker.ts';
import { GroupClient } from './group-client.ts';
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

test('with Async the last messages are lost, and the check fails if an earlier one is', async () => {
  const live = () => liveWholeLife(1, ['Async, and the master is cut off'], { features: [] });
  const { states, violation } = await live();
  expect(violation).toBeUndefined();
  expect(states).toContain('Removed messages that the master does not have');
  using _ = replace(Visit.prototype, 'read', (read) => async (group, queue) => {
    const { end, names } = await read(group, queue);
    return { end, names: names.slice(1) };
  });
  expect((await live()).violation).toContain('is not among the last');
});

test('the check fails if a master speaks of a lost log that no fault has caused', async () => {
  using _ = replace(GroupClient.prototype, 'ask', (ask) => async (name, ...rest) => {
    const answer = await ask(name, ...rest);
    return answer && name === 'UPDATE_CONSUMER_OFFSET' ? { ...answer, remark: 'lost' } : answer;
  });
  const { violation } = await liveWholeLife(1, ['master killed'], { features: [] });
  expect(violation).toContain('no fault took any data');
});

test('the history of applications shows a producer that shortens delays', async () => {
  using _ = replace(
    Producer.prototype,
    'send',
    (send) => (message, options) => send({ ...message, delayMs: message.delayMs && 1 }, options),
  );
  const options = { mode: 'single', features: ['applications'] } as const;
  let violation: string | undefined;
  for (let seed = 1; seed <= 20 && violation === undefined; seed++) {
    ({ violation } = await liveWholeLife(seed, ['master killed'], options));
  }
  expect(violation).toMatch(/came \d+ ms early/);
});

test('the check fails if the logs of a group differ', async () => {
  let count = 0;
  using _ = replace(GroupChecker.prototype, 'requireSameLog', (requireSameLog) => () => {
    using _epochs = replace(Cluster.prototype, 'brokerOn', (brokerOn) => (host) => {
      const broker = brokerOn(host);
      if (broker) broker.replication.epochs.at = () => ({ epoch: count++, start: 0 });
      return broker;
    });
    requireSameLog();
  });
  const { violation } = await liveWholeLife(1, ['hand-over'], { features: [] });
  expect(violation).toContain('the logs differ');
});
