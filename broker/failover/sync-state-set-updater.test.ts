import { expect, test } from 'vitest';
import { type Command, responseCodes } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import { simulated } from '../../simulation/mod.ts';
import { brokerConfig } from '../../test/fakes/broker-world.ts';
import { type SyncStateSet, SyncStateSetPolicy } from '../replication/sync-state-set.ts';
import { SyncStateSetUpdater, type SyncStateSetUpdaterParts } from './sync-state-set-updater.ts';

const refusal = (code: number): RemoteRefusal =>
  new RemoteRefusal('change the set', { code, fields: {}, body: Buffer.alloc(0) } as Command);

/** A master that wants a second broker in sync; `ask` answers its proposals. */
function masterOf(runtime: Runtime, ask: () => Promise<never>, promisedEnd = 100) {
  const caughtUp = new SyncStateSetPolicy(1, () => 1000).decide([1], {
    nowMs: 0,
    writtenEnd: 100,
    promisedEnd,
    epochStart: 0,
    ends: new Map([[2, 100]]),
  });
  const parts = {
    runtime,
    config: brokerConfig(),
    store: { writtenEnd: 100, confirmOffset: 100, confirm: () => undefined },
    replication: {
      ownId: 1,
      promisedEnd,
      core: { caughtUp },
      epochs: { last: { epoch: 1, start: 0 } },
      replicas: { endOf: () => 100 },
    },
    controllers: { ask },
    schedule: () => undefined,
    onRefused: () => undefined,
  } as unknown as SyncStateSetUpdaterParts;
  const updater = new SyncStateSetUpdater(parts);
  updater.begin(1, { syncStateSet: [1], syncStateSetEpoch: 4 });
  return { updater, syncStateSet: updater.syncStateSet };
}

/** For whom senders wait because the controllers may elect them. */
function electable(syncStateSet: SyncStateSet): readonly number[] {
  syncStateSet.expect([]);
  return syncStateSet.awaited;
}

test('senders wait for a proposed replica until it is sure that it cannot be elected', async () => {
  const { CONTROLLER_FENCED_MASTER_EPOCH, CONTROLLER_NOT_LEADER } = responseCodes;
  await simulated(1, async (runtime) => {
    const { clock } = runtime;
    const refused = masterOf(runtime, () =>
      Promise.reject(refusal(CONTROLLER_FENCED_MASTER_EPOCH)),
    );
    refused.updater.update();
    await sleep(clock, 10);
    expect(electable(refused.syncStateSet)).toEqual([1]);

    // A controller that no longer leads may have passed the proposal on.
    const { syncStateSet, updater } = masterOf(runtime, () =>
      Promise.reject(refusal(CONTROLLER_NOT_LEADER)),
    );
    updater.update();
    await sleep(clock, 10);
    expect(electable(syncStateSet)).toEqual([1, 2]);
    // The next one says that nothing has changed.
    updater.settle(clock.monotonicMs(), 4);
    expect(electable(syncStateSet)).toEqual([1]);
  });
});

test('a state that a controller told before it took a proposal does not undo that', async () => {
  await simulated(1, async (runtime) => {
    const { clock } = runtime;
    const answers = [Promise.reject(refusal(responseCodes.CONTROLLER_NOT_LEADER))];
    const never = new Promise<never>(() => undefined);
    const { syncStateSet, updater } = masterOf(runtime, () => answers.shift() ?? never);
    updater.update();
    await sleep(clock, 200);
    const askedMs = clock.monotonicMs();
    updater.update();
    updater.settle(askedMs, 4);
    expect(electable(syncStateSet)).toEqual([1, 2]);
  });
});

test('a state that was asked for before the last refusal does not undo that proposal', async () => {
  await simulated(1, async (runtime) => {
    const { clock } = runtime;
    const { syncStateSet, updater } = masterOf(runtime, () =>
      Promise.reject(refusal(responseCodes.CONTROLLER_NOT_LEADER)),
    );
    updater.update();
    await sleep(clock, 200);
    const askedMs = clock.monotonicMs();
    await sleep(clock, 10);
    updater.update();
    await sleep(clock, 10);
    updater.settle(askedMs, 4);
    expect(electable(syncStateSet)).toEqual([1, 2]);
  });
});

test('senders wait for a replica that lacks only what they were told is safe, then it joins', async () => {
  await simulated(1, (runtime) => {
    const asked: unknown[] = [];
    const ask = (...request: unknown[]): Promise<never> => {
      asked.push(request);
      return new Promise(() => undefined);
    };
    const { syncStateSet, updater } = masterOf(runtime, ask, 101);
    updater.update();
    expect([syncStateSet.awaited, asked.length]).toEqual([[1, 2], 0]);
    const later = masterOf(runtime, ask, 100);
    later.updater.update();
    expect([later.syncStateSet.awaited, asked.length]).toEqual([[1, 2], 1]);
    return Promise.resolve();
  });
});
