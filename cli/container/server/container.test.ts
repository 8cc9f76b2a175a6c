import { expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import { containerRequests, responseCodes } from '../../../protocol/mod.ts';
import { loadConfig } from '../../../runtime/config/mod.ts';
import { type Runtime, sleep } from '../../../runtime/mod.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { containerSchema, keysWithoutEffect } from './config.ts';
import { type Container, startContainer } from './main.ts';
import type { HostedBroker, Inherited } from './member.ts';
import type { containerMetrics } from './metrics.ts';

const { ADD_BROKER, REMOVE_BROKER, GET_BROKER_CONFIG, UPDATE_BROKER_CONFIG } = containerRequests;
const STEP_MS = 100;

/** A broker that takes `STEP_MS` to start and to stop. */
class FakeBroker implements HostedBroker {
  readonly facts;
  readonly end = Promise.withResolvers<Error | undefined>();
  readonly ended = this.end.promise;
  readonly #world: World;
  state: 'opened' | 'running' | 'ended' = 'opened';
  settings: Inherited = {};
  parts = 0;
  /** `system`: not even force ends it. */
  blockedIn: 'loop' | 'system' | undefined;

  constructor(world: World, brokerName: string) {
    this.#world = world;
    this.facts = {
      identity: { clusterName: 'C', brokerName, brokerId: 0 },
      logFolders: [`/logs/${brokerName.replace('copy-of-', '')}`],
      needsSignatures: brokerName === 'closed',
    };
  }

  async start(parts: number): Promise<void> {
    this.parts = parts;
    await this.#world.sleep(STEP_MS);
    if (this.facts.identity.brokerName === 'stuck') {
      this.blockedIn = 'loop';
      throw (await this.ended) as Error;
    }
    if (this.#world.broken.has(this.facts.identity.brokerName)) throw this.fail();
    this.state = 'running';
  }

  fail(): Error {
    const error = new Error('the port is in use');
    this.state = 'ended';
    this.end.resolve(error);
    return error;
  }

  ready = () => this.state === 'running';
  beats = () => (this.blockedIn === undefined ? this.#world.runtime.clock.monotonicMs() : 0);
  abort = () => void (this.blockedIn === 'system' || this.fail());
  printMetrics = () => Promise.resolve(`page of ${this.facts.identity.brokerName}`);

  inherit(changes: Inherited): void {
    this.settings = { ...this.settings, ...changes };
  }

  async close(): Promise<Error | undefined> {
    if (this.blockedIn !== undefined) return this.ended;
    await this.#world.sleep(STEP_MS);
    this.state = 'ended';
    this.end.resolve(undefined);
    return this.ended;
  }
}

/** The file `x` is that of the broker `x`, unless `renamed` has another name for it. */
class World {
  readonly simulation = new Simulation(1);
  readonly runtime: Runtime = this.simulation.host('box').boot();
  readonly client = new RemotingClient(this.simulation.host('admin').boot());
  readonly brokers: FakeBroker[] = [];
  readonly broken = new Set<string>();
  readonly renamed = new Map<string, string>();

  get running(): string[] {
    return this.brokers.filter((one) => one.ready()).map((one) => one.facts.identity.brokerName);
  }

  block(index: number, where: FakeBroker['blockedIn']): void {
    Object.assign(this.brokers[index] ?? {}, { blockedIn: where });
  }

  sleep(durationMs: number): Promise<void> {
    return sleep(this.runtime.clock, durationMs);
  }

  start(...assignments: string[]): Promise<Container> {
    const host = { name: 'box', address: 'box', homeFolder: '/data', environment: {} };
    const { config, given } = loadConfig(containerSchema, { host, assignments });
    const openBroker = async (file: string): Promise<HostedBroker> => {
      if (file === 'secrets') loadConfig(containerSchema, { host, assignments: ['password=x'] });
      const broker = new FakeBroker(this, this.renamed.get(file) ?? file);
      this.brokers.push(broker);
      await this.sleep(1);
      return broker;
    };
    return startContainer(this.runtime, config, { given, openBroker });
  }

  call({ code }: { readonly code: number }, fields: Record<string, string> = {}, body = '') {
    const request = { code, fields, body: Buffer.from(body) };
    return this.client.call('box:10811', request, { timeoutMs: 100_000 });
  }

  add = (configPath: string) => this.call(ADD_BROKER, { configPath });
  remove = (brokerName: string) =>
    this.call(REMOVE_BROKER, { brokerClusterName: 'C', brokerName, brokerId: '0' });
}

function inWorld(body: (world: World) => Promise<void>): Promise<void> {
  const world = new World();
  return world.simulation.settle(body(world), 3_600_000);
}

function series(
  { registry }: Container,
  name: keyof typeof containerMetrics,
): Record<string, number> {
  const samples = [...registry.families()].find((family) => family.name === name)?.samples() ?? [];
  return Object.fromEntries([...samples].map((one) => [one.labels['container_broker'], one.value]));
}

test('the listed brokers start with the container, share the machine and stop with it', () =>
  inWorld(async (world) => {
    const container = await world.start('brokerConfigPaths=a: b:');
    expect([world.running, container.ready()]).toEqual([['a', 'b'], true]);
    expect(world.brokers.map(({ parts }) => parts)).toEqual([2, 2]);
    expect(await container.registry.otherPages[0]?.()).toEqual(['page of a', 'page of b']);
    await container.close();
    expect([world.running, container.ready()]).toEqual([[], false]);
  }));

test('if a listed broker cannot start, the others stop and the port is free', () =>
  inWorld(async (world) => {
    world.broken.add('b');
    await expect(world.start('brokerConfigPaths=a:b')).rejects.toThrow('the port is in use');
    await expect(world.start('brokerConfigPaths=a:a')).rejects.toThrow('already has C:a:0');
    expect(world.brokers.filter(({ state }) => state !== 'ended')).toEqual([]);
    await world.start();
  }));

test('changes take place in the order of their requests', () =>
  inWorld(async (world) => {
    await world.start();
    const answers = await Promise.all([world.add('a'), world.remove('a'), world.add('a')]);
    expect(answers.map(({ code }) => code)).toEqual([0, 0, 0]);
    expect(world.brokers.map(({ state }) => state)).toEqual(['ended', 'running']);
  }));

test('a refused change says why, and changes nothing', () =>
  inWorld(async (world) => {
    await world.start('brokerConfigPaths=a');
    world.broken.add('b');
    expect((await world.add('a')).remark).toContain('already has C:a:0');
    expect((await world.add('b')).remark).toContain('the port is in use');
    expect((await world.add('')).remark).toContain('configPath is empty');
    expect(await world.remove('b')).toMatchObject({
      code: responseCodes.BROKER_NOT_EXIST,
      remark: 'Cannot remove C:b:0: the container has C:a:0',
    });
    expect(world.running).toEqual(['a']);
  }));

test('an answer does not quote a file that is no broker.conf', () =>
  inWorld(async (world) => {
    await world.start();
    const { remark } = await world.add('secrets');
    expect(remark).toContain('its settings are wrong');
    expect(remark).not.toContain('password');
  }));

test('brokers and waiting changes have a limit', () =>
  inWorld(async (world) => {
    const files = Array.from({ length: 64 }, (_, index) => `b${index}`);
    await world.start(`brokerConfigPaths=${files.join(':')}`);
    const answers = await Promise.all(files.slice(0, 17).map((file) => world.add(`${file}x`)));
    expect(answers[0]?.remark).toContain('has 64 brokers');
    expect(answers[16]?.remark).toContain('16 changes are waiting');
  }));

test('a failed broker starts again, later after each failure, and the others go on', () =>
  inWorld(async (world) => {
    const container = await world.start('brokerConfigPaths=a:b');
    world.broken.add('a');
    world.brokers[0]?.fail();
    await world.sleep(10_000);
    expect([world.running, container.whyNotReady()]).toEqual([['b'], ['C:a:0 does not serve']]);
    expect(series(container, 'gantry_container_broker_ready')).toEqual({ 'C:a:0': 0, 'C:b:0': 1 });
    // After 1, 2 and 4 seconds.
    expect(series(container, 'gantry_container_broker_failures_total')).toEqual({ 'C:a:0': 4 });
    world.broken.clear();
    await world.sleep(70_000);
    expect([world.running, container.ready()]).toEqual([['b', 'a'], true]);
    world.brokers.at(-1)?.fail();
    await world.sleep(1500);
    expect(container.ready()).toBe(true);
  }));

test.each([500, 1050])('a broker that is removed %i ms after its failure stays away', (afterMs) =>
  inWorld(async (world) => {
    const container = await world.start('brokerConfigPaths=a');
    world.brokers[0]?.fail();
    await world.sleep(afterMs);
    expect((await world.remove('a')).code).toBe(0);
    await world.sleep(120_000);
    expect([world.running, container.ready()]).toEqual([[], true]);
  }),
);

test('a failed broker does not come back as another one', () =>
  inWorld(async (world) => {
    await world.start('brokerConfigPaths=a:b');
    world.renamed.set('a', 'b');
    world.brokers[0]?.fail();
    await world.sleep(10_000);
    expect(world.running).toEqual(['b']);
  }));

test('brokers take over what the container was given for them, also later', () =>
  inWorld(async (world) => {
    await world.start('brokerConfigPaths=a', 'bindAddress=0.0.0.0', 'listenPort=10811');
    expect(world.brokers[0]?.settings).toEqual({
      bindAddress: '0.0.0.0',
      enableRemoteEscape: true,
    });
    expect((await world.call(UPDATE_BROKER_CONFIG, {}, 'namesrvAddr=names:1')).code).toBe(0);
    await world.add('b');
    const settings = {
      bindAddress: '0.0.0.0',
      enableRemoteEscape: true,
      namesrvAddr: [{ host: 'names', port: 1 }],
    };
    expect(world.brokers.map((one) => one.settings)).toEqual([settings, settings]);
    expect((await world.call(GET_BROKER_CONFIG)).body.toString()).toContain('namesrvAddr=names:1');
  }));

test('no request changes the list of files', () =>
  inWorld(async (world) => {
    await world.start('configBlackList=');
    const { code } = await world.call(UPDATE_BROKER_CONFIG, {}, 'brokerConfigPaths=x');
    expect(code).toBe(responseCodes.NO_PERMISSION);
  }));

test('a broker that stays blocked is ended and started again', () =>
  inWorld(async (world) => {
    await world.start('brokerConfigPaths=a:b');
    world.block(0, 'loop');
    world.block(1, 'loop');
    await world.sleep(20_000);
    world.block(1, undefined);
    await world.sleep(100_000);
    expect(world.brokers.map(({ state }) => state)).toEqual(['ended', 'running', 'running']);
  }));

test.each(['loop', 'system'] as const)(
  'a broker that is blocked in a %s holds up neither its removal nor the stop of the others',
  (where) =>
    inWorld(async (world) => {
      const container = await world.start('brokerConfigPaths=a:b:c');
      world.block(0, where);
      expect((await world.remove('a')).code).toBe(0);
      world.block(1, where);
      await container.close();
      expect(world.brokers[2]?.state).toBe('ended');
    }),
);

test('a broker that is blocked in its first start holds up neither later changes nor its removal', () =>
  inWorld(async (world) => {
    await world.start();
    world.add('stuck').catch(() => undefined);
    expect((await world.add('a')).code).toBe(0);
    expect((await world.remove('stuck')).code).toBe(0);
    expect(world.brokers.map(({ state }) => state)).toEqual(['ended', 'running']);
  }));

test('a broker that is blocked in its first start does not hold up the stop of the others', () =>
  inWorld(async (world) => {
    const container = await world.start('brokerConfigPaths=a');
    world.add('stuck').catch(() => undefined);
    await world.sleep(1000);
    const closed = container.close();
    await world.sleep(10_000);
    expect(world.running).toEqual([]);
    await closed;
    expect(world.brokers.map(({ state }) => state)).toEqual(['ended', 'ended']);
  }));

test('no two brokers have their log in one folder', () =>
  inWorld(async (world) => {
    await world.start('brokerConfigPaths=a');
    expect((await world.add('copy-of-a')).remark).toContain('/logs/a, and C:a:0 uses it');
    expect(world.running).toEqual(['a']);
  }));

test('an open container is no way around a closed broker', () =>
  inWorld(async (world) => {
    await world.start('brokerConfigPaths=closed');
    const answers = [
      await world.call(UPDATE_BROKER_CONFIG, {}, 'accessLogOnly=true'),
      await world.remove('closed'),
      await world.add('a'),
    ];
    expect(answers.map(({ code }) => code)).toEqual(answers.map(() => responseCodes.NO_PERMISSION));
    expect(world.brokers[0]?.settings).not.toHaveProperty('accessLogOnly');
  }));

test.each([
  ['PROM', ['managementPort', 'metricsExporterType', 'metricsPromExporterPort']],
  ['OTLP_GRPC', ['managementPort', 'metricsPromExporterPort']],
])('with metricsExporterType=%s, only the ports of a broker have no effect', (type, expected) => {
  const given = [
    'managementPort',
    'metricsExporterType',
    'metricsPromExporterPort',
    'metricsGrpcExporterTarget',
    'tracingTarget',
  ];
  expect(keysWithoutEffect({ metricsExporterType: type }, given)).toEqual(expected);
});
