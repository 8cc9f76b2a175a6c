import { expect, test } from 'vitest';
import { RemoteRefusal } from '../../../network/remoting/mod.ts';
import { type Command, responseCodes } from '../../../protocol/mod.ts';
import { NetworkError, type Runtime, sleep } from '../../../runtime/mod.ts';
import { brokerConfig } from '../../../test/fakes/broker-world.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { reachedBy } from '../quorum.ts';
import { SyncStateSetPolicy } from '../sync-state-policy.ts';
import { SyncStateSet } from './sync-state-set.ts';

const refusal = (code: number): RemoteRefusal =>
  new RemoteRefusal('change the set', { code, fields: {}, body: Buffer.alloc(0) } as Command);

/** A master that wants a second broker in sync; `ask` answers its proposals. */
function masterOf(runtime: Runtime, ask: () => Promise<never>, promisedEnd = 100) {
  const replicas = { ends: () => new Map([[2, 100]]) };
  const facts = { nowMs: 0, ownId: 1, log: { writtenEnd: 100 }, promisedEnd, replicas };
  const caughtUp = new SyncStateSetPolicy().decide([1], { ...facts, quorum: {} } as never, 0, 1000);
  const ignore = (): void => undefined;
  const config = {
    ...brokerConfig(['flushDiskType=ASYNC_FLUSH']),
    allAckInSyncStateSet: true,
    minInSyncReplicas: 1,
  };
  const core = { caughtUp };
  const parts = {
    runtime,
    config,
    core,
    driver: { ownId: 1, promisedEnd, replicas: { endOf: () => 100 }, step: ignore },
    state: { saved: {}, noteGroupSize: ignore },
    schedule: ignore,
  };
  const set = new SyncStateSet(parts as never, {
    controllers: { ask } as never,
    onRefused: ignore,
    onChanged: ignore,
  });
  set.begin(known([1], 4));
  const want = (members: number[], joining: number[] = []): void => {
    core.caughtUp = { members, joining };
    set.update();
  };
  // Broker 3 has the shortest log.
  const reports = { endOf: (id: number) => (id === 2 ? 700 : 400) };
  const limit = () => {
    const rules = set.votes > 0 ? [set, ...set.next] : [];
    return Math.min(...rules.map(({ voters, votes }) => reachedBy(votes, voters, 1, reports)));
  };
  return { config, limit, set, want };
}

function known(syncStateSet: number[], syncStateSetEpoch: number, hasEligibleReplicas = false) {
  return { masterEpoch: 1, syncStateSet, syncStateSetEpoch, hasEligibleReplicas };
}

const awaited = (set: SyncStateSet) => [...new Set([set, ...set.next].flatMap((it) => it.voters))];
const lose = () => Promise.reject(new NetworkError('TimedOut', 'no answer'));

test('senders wait for whoever the controller may elect, also while its answer is missing', () =>
  simulated(1, async (runtime) => {
    const { set, want } = masterOf(runtime, lose);
    for (const other of [2, 3, 3, 3]) {
      want([1, other]);
      await sleep(runtime.clock, 200);
    }
    want([1]);
    // This says nothing of the changes: it may be older than they are.
    set.follow(known([1], 4));
    expect(awaited(set)).toEqual([1, 2, 3]);
    set.follow(known([1, 2], 5));
    want([1, 2]);
    expect(awaited(set)).toEqual([1, 2]);
  }));

test('a broker holds back the confirm offset from before it joins until the controller has removed it', () =>
  simulated(1, async (runtime) => {
    const { config, limit, set, want } = masterOf(runtime, lose, 500);
    set.follow(known([1, 2], 5));
    want([1, 2], [3]);
    expect(limit()).toBe(400);
    want([1]);
    await sleep(runtime.clock, 10);
    expect(limit()).toBe(700);
    config.allAckInSyncStateSet = false;
    expect(limit()).toBe(Infinity);
    config.allAckInSyncStateSet = true;
    set.follow(known([1], 6));
    expect(limit()).toBe(Infinity);
  }));

test('a master confirms nothing while its set is too small, or others can be elected', () =>
  simulated(1, (runtime) => {
    const { config, limit, set } = masterOf(runtime, lose);
    config.minInSyncReplicas = 2;
    expect(limit()).toBe(0);
    config.minInSyncReplicas = 1;
    set.follow(known([1], 5, true));
    expect(limit()).toBe(0);
    set.follow(known([1], 5, false));
    // A late answer.
    set.follow(known([1], 5, true));
    expect(limit()).toBe(Infinity);
    return Promise.resolve();
  }));

test('senders wait for a proposed replica until it is sure that it cannot be elected', async () => {
  const { CONTROLLER_FENCED_MASTER_EPOCH, CONTROLLER_NOT_LEADER } = responseCodes;
  await simulated(1, async (runtime) => {
    const { clock } = runtime;
    const refused = masterOf(runtime, () =>
      Promise.reject(refusal(CONTROLLER_FENCED_MASTER_EPOCH)),
    );
    refused.want([1, 2]);
    refused.want([1]);
    await sleep(clock, 10);
    expect(awaited(refused.set)).toEqual([1]);

    // A controller that no longer leads may have passed the proposal on.
    const { set, want } = masterOf(runtime, () => Promise.reject(refusal(CONTROLLER_NOT_LEADER)));
    want([1, 2]);
    await sleep(clock, 10);
    want([1]);
    expect(awaited(set)).toEqual([1, 2]);
    // The next one says that nothing has changed.
    set.settle(clock.monotonicMs(), 4);
    expect(awaited(set)).toEqual([1]);
  });
});

test('a state that a controller told before it took a proposal does not undo that', async () => {
  await simulated(1, async (runtime) => {
    const { clock } = runtime;
    const answers = [Promise.reject(refusal(responseCodes.CONTROLLER_NOT_LEADER))];
    const never = new Promise<never>(() => undefined);
    const { set, want } = masterOf(runtime, () => answers.shift() ?? never);
    want([1, 2]);
    await sleep(clock, 200);
    const askedMs = clock.monotonicMs();
    want([1, 2]);
    want([1]);
    set.settle(askedMs, 4);
    expect(awaited(set)).toEqual([1, 2]);
  });
});

test('a state that was asked for before the last refusal does not undo that proposal', async () => {
  await simulated(1, async (runtime) => {
    const { clock } = runtime;
    const { set, want } = masterOf(runtime, () =>
      Promise.reject(refusal(responseCodes.CONTROLLER_NOT_LEADER)),
    );
    want([1, 2]);
    await sleep(clock, 200);
    const askedMs = clock.monotonicMs();
    await sleep(clock, 10);
    want([1, 2]);
    await sleep(clock, 10);
    want([1]);
    set.settle(askedMs, 4);
    expect(awaited(set)).toEqual([1, 2]);
  });
});

test('senders wait for a replica that lacks only what they were told is safe, then it joins', async () => {
  await simulated(1, (runtime) => {
    const asked: unknown[] = [];
    const ask = (...request: unknown[]): Promise<never> => {
      asked.push(request);
      return new Promise(() => undefined);
    };
    const { set } = masterOf(runtime, ask, 101);
    set.update();
    expect([awaited(set), asked.length]).toEqual([[1, 2], 0]);
    const later = masterOf(runtime, ask, 100);
    later.set.update();
    expect([awaited(later.set), asked.length]).toEqual([[1, 2], 1]);
    return Promise.resolve();
  });
});
