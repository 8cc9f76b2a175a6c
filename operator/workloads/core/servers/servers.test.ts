import { beforeEach, expect, test } from 'vitest';
import {
  API_VERSION,
  keyTable,
  type NameServer,
  type NameServerStatus,
  nameServerObjects,
  readObject,
  workloadName,
} from '../../../../manifest/mod.ts';
import { flag, type Schema } from '../../../../runtime/config/mod.ts';
import { KubeContext } from '../../../../test/fakes/operator/kube-context.ts';
import { playSet } from '../../../../test/fakes/operator/played-sets.ts';
import { applyChild, resources } from '../../../kube/mod.ts';
import { type LiveServers, observeServers } from './observe.ts';
import { planServers } from './plan.ts';
import { serversStatus } from './status.ts';

const options = { traceOn: flag({ fallback: true, live: true, doc: '' }) };
const schema: Schema<typeof options> = {
  role: 'it',
  options,
  elsewhere: { ignored: [], refused: {} },
};
const keys = keyTable(schema);
const component = 'nameserver';
const noFindings = {
  refusals: { settings: new Map(), volumes: [], routes: [] },
  problems: [],
  unsettled: [],
  generation: 1,
};

let kube: KubeContext;
let manifest: NameServer;

beforeEach(async () => {
  kube = new KubeContext();
  kube.put({ apiVersion: API_VERSION, kind: 'NameServer', metadata: { name: 'it' }, spec: {} });
  const read = readObject('NameServer', live());
  if (!('manifest' in read)) throw new Error(read.message);
  ({ manifest } = read);
  for (const child of nameServerObjects(manifest, '1.2.3')) {
    await applyChild(kube.context, live(), child);
  }
});

function live(): LiveServers<NameServerStatus> {
  const found = kube.find<LiveServers<NameServerStatus>>(resources.nameServers, 'it');
  if (found === undefined) throw new Error('there is no NameServer');
  return found;
}

/** The plan and the status while the pods in `silent` do not answer. */
async function observeOnce(silent: readonly string[] = []) {
  const observed = await observeServers(live(), manifest, kube.context, {
    component,
    setName: workloadName(manifest),
    file: 'namesrv.conf',
    ask: ({ name }) => {
      const answers = silent.includes(name) ? undefined : true;
      return Promise.resolve({ answers, settings: answers && { traceOn: 'true' } });
    },
    silent: { answers: undefined, settings: undefined },
  });
  const isRisky = false;
  const rules = {
    component,
    othersGate: 'ReplicasInSync',
    mustAnswer: 'Another',
    isRisky,
  } as const;
  const plan = planServers(observed, keys, { ...rules, port: 1, properties: { traceOn: 'true' } });
  const status = serversStatus(
    { observed, plan, ...noFindings },
    { component, isRisky, noun: 'servers' },
  );
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  return { observed, plan, status, ready };
}

test('wanted servers without pods are named, and the status says that they are being made', async () => {
  const { observed, status, ready } = await observeOnce();
  expect(observed.servers.map(({ name }) => name)).toEqual(['it-nameserver-0', 'it-nameserver-1']);
  expect([status.phase, ready?.reason]).toEqual(['Creating', 'Creating']);
});

test('servers are ready when all of them answer', async () => {
  playSet(kube, workloadName(manifest));
  expect((await observeOnce()).ready?.message).toBe('2 of 2 servers answer');
  const { ready } = await observeOnce(['it-nameserver-1']);
  expect(ready?.message).toBe('pod it-nameserver-1 does not answer the operator');
});

test('an outdated pod is replaced only while another server answers', async () => {
  playSet(kube, workloadName(manifest));
  const set = kube.find(resources.statefulSets, workloadName(manifest));
  kube.put({ ...set, status: { observedGeneration: 99, updateRevision: 'next' } } as never);
  const { plan, status } = await observeOnce();
  expect(plan.disruptive).toMatchObject({ kind: 'DeletePod', pod: 'it-nameserver-0' });
  expect(status).toMatchObject({ phase: 'Updating', operation: { pod: 'it-nameserver-0' } });
  expect((await observeOnce(['it-nameserver-1'])).plan.disruptive).toBeUndefined();
});
