import { beforeEach, describe, expect, test } from 'vitest';
import { API_VERSION, type ControllerStatus, keyTable } from '../../../manifest/mod.ts';
import { integer, type Schema, text } from '../../../runtime/config/mod.ts';
import { KubeContext } from '../../../test/fakes/operator/kube-context.ts';
import { playSet } from '../../../test/fakes/operator/played-sets.ts';
import { type KubeObject, resources } from '../../kube/mod.ts';
import { controllerReconciler } from './reconciler.ts';

const options = {
  controllerDLegerGroup: text({ fallback: '', doc: '' }),
  controllerDLegerPeers: text({ fallback: '', doc: '' }),
  controllerStorePath: text({ fallback: '', doc: '' }),
  electionMs: integer({ fallback: 500, min: 1, max: 60_000, doc: '' }),
};
const schema: Schema<typeof options> = {
  role: 'controller',
  options,
  elsewhere: { ignored: [], refused: {} },
};
const reconciler = controllerReconciler(keyTable(schema));

const SET = 'it-controller';
let kube: KubeContext;
let leader: string | undefined;
let silent: string | undefined;
let voters: readonly string[];

const access = {
  controllerFacts: (address: string) =>
    Promise.resolve(address === silent ? undefined : { leader, members: voters, term: 7 }),
  controllerConfig: () => Promise.resolve({}),
};

const put = (spec: object = {}): void => {
  kube.put({
    apiVersion: API_VERSION,
    kind: 'Controller',
    metadata: { name: 'it' },
    spec,
  } as never);
};

const reconcileOnce = async (): Promise<ControllerStatus> => {
  const object = kube.find(resources.controllers, 'it');
  await reconciler.reconcile(object as never, kube.context);
  return kube.find<KubeObject & { status: ControllerStatus }>(resources.controllers, 'it')
    ?.status as ControllerStatus;
};

const serve = async (): Promise<ControllerStatus> => {
  await reconcileOnce();
  playSet(kube, SET);
  await reconcileOnce();
  return reconcileOnce();
};

const conditionOf = ({ conditions = [] }: ControllerStatus, type: string) =>
  conditions.find((condition) => condition.type === type);

beforeEach(() => {
  kube = new KubeContext(access);
  leader = 'n0';
  silent = undefined;
  voters = ['n0', 'n1', 'n2'];
});

describe('controllers', () => {
  test('are ready when all of them answer and one leads, and then nothing more is written', async () => {
    put();
    const status = await serve();
    expect(status).toMatchObject({ phase: 'Ready', leader: `${SET}-0`, term: 7 });
    expect(status.members).toHaveLength(3);
    const before = kube.writes.length;
    await reconcileOnce();
    expect(kube.writes.slice(before)).toEqual([]);
  });

  test('are not ready without a leader', async () => {
    leader = undefined;
    put();
    const ready = conditionOf(await serve(), 'Ready');
    expect([ready?.status, ready?.message]).toEqual(['False', 'the controllers have no leader']);
  });

  test('are still joining while one has no vote', async () => {
    voters = ['n0', 'n1'];
    put();
    const reconciling = conditionOf(await serve(), 'Reconciling');
    expect(reconciling?.message).toBe(`without a vote yet: ${SET}-2`);
    voters = ['n0', 'n1', 'n2'];
    expect(conditionOf(await reconcileOnce(), 'Reconciling')).toBeUndefined();
  });

  test('are replaced while all others answer, the leader last', async () => {
    put();
    await serve();
    put({ electionTimeout: '700ms' });
    silent = '10.0.0.3:9878';
    await reconcileOnce();
    playSet(kube, SET);
    expect((await reconcileOnce()).gates).toEqual(['ReplicasInSync']);
    silent = undefined;
    await reconcileOnce();
    expect(kube.find(resources.pods, `${SET}-0`)).toBeDefined();
    expect(kube.find(resources.pods, `${SET}-1`)).toBeUndefined();
  });
});
