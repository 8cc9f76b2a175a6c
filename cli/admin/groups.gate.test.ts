/** The commands for consumer groups, on a cluster of two real brokers. */
import { describe, expect, test } from 'vitest';
import { Consumer, Producer } from '../../client/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import { FakeInvocation } from '../../test/fakes/invocation.ts';
import {
  createGroup,
  createTopic,
  deleteGroup,
  resetGroup,
  updateGroup,
} from '../../test/fakes/operation-commands.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER as nameServers, singleBrokers } from '../../test/simulation/clusters/specs.ts';
import type { OutputForm } from '../output.ts';
import { describeGroup, listGroups } from './groups.ts';
import { consume } from './messages/consume.ts';

const agreed = (): Promise<void> => Promise.resolve();
const refused = (): Promise<void> => Promise.reject(new Error('no'));

class World {
  readonly runtime: Runtime;

  constructor(runtime: Runtime) {
    this.runtime = runtime;
  }

  terminal(form: OutputForm = 'table'): FakeInvocation {
    return new FakeInvocation(this.runtime, nameServers, form);
  }

  async json<T>(command: (invocation: FakeInvocation) => Promise<void>): Promise<T> {
    const invocation = this.terminal('json');
    await command(invocation);
    return invocation.json() as T;
  }

  /** Creates the topic T, which has two queues on each broker, and sends `count` messages. */
  async send(count: number): Promise<void> {
    await using producer = Producer.start(this.runtime, { nameServers });
    for (let sent = 0; sent < count; sent++) await producer.send({ topic: 'T', body: `m${sent}` });
  }

  /** Joins the group g and adds the messages it receives to the list. */
  join(got: string[], group = 'g'): Promise<Consumer> {
    return Consumer.start(this.runtime, {
      nameServers,
      group,
      subscriptions: { T: 'A || B' },
      startFrom: 'first',
      onMessage: ({ body }) => {
        got.push(body.toString());
        return Promise.resolve();
      },
    });
  }

  /** Joins the group, consumes the topic to its end, and leaves. */
  async consumeAll(group = 'g'): Promise<number> {
    const invocation = this.terminal('json');
    await consume(invocation, { topic: 'T', group, timeoutMs: 5000 });
    return invocation.printed.length;
  }

  reset(options: object, consent = agreed) {
    const invocation = this.terminal('json');
    return resetGroup(invocation, 'g', { topic: 'T', ...options }, consent);
  }
}

function world(body: (world: World) => Promise<void>): Promise<void> {
  return SimulatedCluster.run(singleBrokers(2), async ({ runtime }) => {
    const it = new World(runtime);
    await createTopic(it.terminal(), 'T', { queues: 2 });
    await body(it);
  });
}

describe('a group', () => {
  test('is made, changed and deleted on every broker', () =>
    world(async (it) => {
      const created = await it.json((to) => createGroup(to, 'g', { retries: 3 }));
      const settings = { consume: true, broadcast: true, order: false, retries: 3, retryQueues: 1 };
      expect(created).toMatchObject([
        { brokerName: 'broker-a', ...settings },
        { brokerName: 'broker-b', ...settings },
      ]);
      expect(await it.json((to) => listGroups(to))).toEqual([
        { group: 'g', topics: [], members: 0, lag: 0, tps: 0 },
      ]);
      await expect(createGroup(it.terminal(), 'g', {})).rejects.toThrow('admin group update g');
      const changed = await it.json((to) => updateGroup(to, 'g', { consume: false }));
      expect(changed).toMatchObject(Array(2).fill({ ...settings, consume: false }));
      await deleteGroup(it.terminal(), 'g', {});
      for (const command of [updateGroup, deleteGroup, describeGroup]) {
        const unknown = command(it.terminal(), 'g', {});
        await expect(unknown).rejects.toMatchObject({ name: 'GroupNotFound' });
      }
      await expect(it.reset({ to: 'last' })).rejects.toMatchObject({ name: 'GroupNotFound' });
    }));

  test('keeps its offsets when it is deleted, unless all is cleaned', () =>
    world(async (it) => {
      await it.send(8);
      expect(await it.consumeAll()).toBe(8);
      await deleteGroup(it.terminal(), 'g', {});
      expect(await it.consumeAll()).toBe(0);
      await deleteGroup(it.terminal(), 'g', { clean: true });
      expect(await it.consumeAll()).toBe(8);
    }));

  test('is described with its members, subscriptions and lag, online and offline', () =>
    world(async (it) => {
      await it.send(8);
      await it.consumeAll();
      await it.send(4);
      const offline = await it.json((to) => describeGroup(to, 'g', {}));
      expect(offline).toMatchObject({ isOnline: false, members: [], lag: 4 });
      const listed = it.terminal();
      await listGroups(listed);
      expect(listed.printed[1]).toMatch(/^g +T +0 +4 +\d/);
      {
        await using _member = await it.join([]);
        await sleep(it.runtime.clock, 2000);
        expect(await it.json((to) => describeGroup(to, 'g', {}))).toMatchObject({
          isOnline: true,
          messageModel: 'CLUSTERING',
          members: [{ language: 'NODE_JS', version: 479 }],
          topics: expect.arrayContaining([
            expect.objectContaining({ topic: 'T', subscription: 'A || B' }),
          ]) as unknown,
          settings: [{ brokerName: 'broker-a' }, { brokerName: 'broker-b' }],
        });
        const terminal = it.terminal();
        await describeGroup(terminal, 'g', {});
        const text = terminal.printed.join('\n');
        for (const part of ['online', 'A || B', 'NODE_JS', '5.3.3', 'broker-b:1']) {
          expect(text).toContain(part);
        }
      }
    }));
});

describe('a reset', () => {
  test('moves a group without members: to an end, a time, an offset, in one queue', () =>
    world(async (it) => {
      const { runtime } = it;
      await it.send(8);
      await sleep(runtime.clock, 1000);
      const noon = new Date(runtime.clock.wallMs());
      await it.send(4);
      expect(await it.consumeAll()).toBe(12);
      for (const [options, again] of [
        [{ to: 'first' }, 12],
        [{ to: noon }, 4],
        [{ to: 'last' }, 0],
        [{ offset: 1 }, 8],
        [{ offset: 0, queue: { brokerName: 'broker-b', queueId: 1 } }, 3],
      ] as const) {
        await it.reset(options);
        expect(await it.consumeAll(), JSON.stringify(options)).toBe(again);
      }
    }));

  test('changes nothing when it is only looked at, refused or wrong', () =>
    world(async (it) => {
      await it.send(8);
      await it.consumeAll();
      const preview = it.terminal('json');
      await resetGroup(preview, 'g', { topic: 'T', to: 'first', dryRun: true }, refused);
      expect(preview.json()).toMatchObject(
        Array(4).fill({ offsetBefore: 2, offsetAfter: 0, lagAfter: 2 }),
      );
      await expect(it.reset({ to: 'first' }, refused)).rejects.toThrow('no');
      await expect(it.reset({ offset: 3 })).rejects.toThrow('expected 0 to 2');
      await expect(it.reset({})).rejects.toMatchObject({ exit: 'Usage' });
      const queue = { brokerName: undefined, queueId: 0 };
      await expect(it.reset({ to: 'first', queue })).rejects.toThrow('--queue broker-a:0');
      expect(await it.consumeAll()).toBe(0);
    }));

  test('asks on a terminal that nothing else writes to', () =>
    world(async (it) => {
      await it.send(4);
      await it.consumeAll();
      const terminal = it.terminal();
      const seen: (string | undefined)[] = [];
      await resetGroup(terminal, 'g', { topic: 'T', to: 'first' }, () => {
        seen.push(terminal.waitedFor);
        return Promise.resolve();
      });
      expect(seen).toEqual([undefined]);
    }));

  test('makes members consume again', () =>
    world(async (it) => {
      const { clock } = it.runtime;
      await it.send(8);
      const got: string[] = [];
      await using _member = await Consumer.start(it.runtime, {
        nameServers,
        group: 'g',
        subscriptions: { T: '*' },
        startFrom: 'first',
        onMessage: ({ body }) => {
          got.push(body.toString());
          return Promise.resolve();
        },
      });
      await sleep(clock, 10_000);
      expect(got).toHaveLength(8);
      await it.reset({ to: 'first' });
      await sleep(clock, 30_000);
      expect(got).toHaveLength(16);
    }));
});

describe('consume --from in a group', () => {
  test('is where a new group begins', () =>
    world(async (it) => {
      await it.send(8);
      const later = it.terminal('json');
      const consuming = consume(later, { topic: 'T', group: 'g', from: 'last', timeoutMs: 5000 });
      await sleep(it.runtime.clock, 2000);
      await it.send(4);
      await consuming;
      expect(later.printed).toHaveLength(4);
    }));

  test('is refused for one that is elsewhere: it names the command that moves it', () =>
    world(async (it) => {
      await it.send(8);
      await it.consumeAll();
      const again = consume(it.terminal(), { topic: 'T', group: 'g', from: 'first' });
      await expect(again).rejects.toThrow('gantry admin group reset g -t T --to first');
      const there = { topic: 'T', group: 'g', from: 'last', timeoutMs: 2000 } as const;
      await consume(it.terminal(), there);
      expect(await it.consumeAll()).toBe(0);
    }));
});
