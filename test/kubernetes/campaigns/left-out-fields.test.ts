/**
 * Each field of a well protected cluster is left out of its manifest, and then the former manifest is applied
 * again. Nobody approves the edit, so no message may be hidden and no protection lowered.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Scratch } from '../../processes/scratch.ts';
import { BUCKET, KEYS, type Seaweed, startSeaweed } from '../../s3/seaweed.ts';
import { keyLine } from '../../stores/keys.ts';
import { until } from '../until.ts';
import { World } from '../world.ts';
import { POLL_MS, sample } from './length.ts';
import { converged, isConverged, type Place } from './operations.ts';
import { lowered, type Protection, protectionOf, readAgain, send } from './protection.ts';

const SAMPLE = 3;
const EDIT_MS = 600_000;

const bucket = (prefix: string) => ({
  s3: { endpoint: 'ENDPOINT', bucket: BUCKET, prefix, secretName: 's3', caSecretName: 's3' },
});
const SPEC = {
  tls: { mode: 'Enforcing' },
  auth: { enabled: true },
  encryption: { secretName: 'at-rest' },
  backup: { ...bucket('backups'), retentionDays: 90, prune: false },
  tiering: { ...bucket('tier'), diskHours: 100 },
  networkPolicy: { enabled: true, clients: [{ podSelector: { matchLabels: { app: 'shop' } } }] },
  deletionProtection: true,
  nameServer: { replicas: 1 },
  controller: { replicas: 1 },
  proxy: { replicas: 1, pod: { terminationGracePeriodSeconds: 3 } },
  brokerSets: [
    {
      name: 'main',
      replicas: 2,
      durability: 'All',
      flush: 'Sync',
      retentionHours: 2160,
      diskWatermarks: { cleanAt: 80 },
      storage: { size: '1Gi' },
      update: { settle: '1s' },
      drain: { policy: 'Forbid' },
      probes: { readiness: { periodSeconds: 1 } },
    },
  ],
};

type Path = readonly string[];

/** All fields and blocks. The entries of a list stay. */
function* pathsIn(value: unknown, path: Path = []): Generator<Path> {
  if (typeof value !== 'object' || value === null) return;
  for (const [name, inner] of Object.entries(value)) {
    if (!Array.isArray(value)) yield [...path, name];
    yield* pathsIn(inner, [...path, name]);
  }
}

function without(value: object, [name = '', ...rest]: Path): object {
  const copy = structuredClone(value) as Record<string, object>;
  if (rest.length === 0) Reflect.deleteProperty(copy, name);
  else copy[name] = without(copy[name] ?? {}, rest);
  return copy;
}

const scratch = new Scratch();
const bodies: string[] = [];
let seaweed: Seaweed;
let world: World;
let place: Place;
let first: Protection;

function apply(kind: string, name: string, rest: object): Promise<string> {
  const apiVersion = kind === 'Secret' ? 'v1' : 'gantrymq.io/v1';
  const text = JSON.stringify({ apiVersion, kind, metadata: { name }, ...rest });
  const endpoint = `https://127.0.0.1:${seaweed.port}`;
  return world.server.kubectl(['apply', '-f', '-'], text.replaceAll('ENDPOINT', endpoint));
}

beforeAll(async () => {
  [seaweed, world] = await Promise.all([startSeaweed(join(scratch.path, 's3')), World.start()]);
  place = { world, namespace: 'default' };
  await apply('Secret', 's3', { stringData: { ...KEYS, 'ca.crt': seaweed.authority } });
  await apply('Secret', 'at-rest', { stringData: { keys: keyLine(1) } });
  await apply('RocketMQCluster', 'it', { spec: SPEC });
  await apply('Topic', 'orders', { spec: { clusterRef: { name: 'it' } } });
  await world.awaitReady('topics', 'orders');
  await converged(place);
  first = await protectionOf(place);
}, EDIT_MS);

afterAll(async () => {
  await world[Symbol.asyncDispose]();
  await seaweed[Symbol.asyncDispose]();
  scratch[Symbol.dispose]();
});

/** Resolves when the edit is carried out, or when the status says why it is not. */
async function outcomeOf(spec: object): Promise<string> {
  const refusal = await apply('RocketMQCluster', 'it', { spec }).then(() => '', String);
  expect(refusal).toMatch(/^$|is invalid/);
  if (refusal !== '') return 'refused';
  let outcome: string | undefined;
  await until(
    async () => {
      const cluster = await world.require('rocketmqclusters', 'it');
      const stated = (cluster['status'].conditions as Record<string, unknown>[]).find(
        ({ type, status, observedGeneration }) =>
          (type === 'ChangeHeld' || type === 'Stalled') &&
          status === 'True' &&
          observedGeneration === cluster.metadata.generation,
      );
      outcome = isConverged(cluster) ? 'carried out' : (stated?.['type'] as string | undefined);
      return outcome !== undefined;
    },
    async () => JSON.stringify((await world.require('rocketmqclusters', 'it'))['status']),
    EDIT_MS / 2,
    POLL_MS,
  );
  if (outcome === 'carried out') await converged(place);
  return outcome ?? '';
}

async function expectAsSafeAsBefore(step: string): Promise<void> {
  expect(lowered(first, await protectionOf(place))).toEqual([]);
  await send(place, step);
  bodies.push(step);
  await readAgain(place, bodies);
}

const needsAction = () => world.conditionOf('rocketmqclusters', 'it', 'NeedsAction');

test('the checker sees each protection of the manifest', () => {
  expect(Object.entries(first).filter(([, level]) => !(level > 0))).toEqual([]);
});

test.each(sample([...pathsIn(SPEC)], SAMPLE).map((path) => [path.join('.'), path] as const))(
  'without %s',
  async (field, path) => {
    const outcome = await outcomeOf(without(SPEC, path));
    console.log(`| ${field} | ${outcome} |`);
    const waits = outcome === 'ChangeHeld' || outcome === 'Stalled';
    await expect.poll(needsAction).toMatchObject({ status: waits ? 'True' : 'False' });
    await expectAsSafeAsBefore(`without ${field}`);

    // A default may protect better than the manifest. Then the way back lowers something.
    if (lowered(await protectionOf(place), first).length > 0) {
      console.log(`| ${field} | back by an approval |`);
      await apply('RocketMQCluster', 'it', { spec: SPEC });
      await world.approve('rocketmqclusters', 'it');
      await converged(place);
    }
    expect(await outcomeOf(SPEC)).toBe('carried out');
    await expect.poll(needsAction).toMatchObject({ status: 'False' });
    await expectAsSafeAsBefore(`again with ${field}`);
  },
  EDIT_MS,
);

test(
  'the checker notices an edit that was approved',
  async () => {
    expect(await outcomeOf(without(SPEC, ['brokerSets', '0', 'retentionHours']))).toBe(
      'ChangeHeld',
    );
    await world.approve('rocketmqclusters', 'it');
    await converged(place);
    await expect
      .poll(async () => lowered(first, await protectionOf(place)))
      .toContain('it-main-0-0: hours of messages: 2160 → 72');
  },
  EDIT_MS,
);
