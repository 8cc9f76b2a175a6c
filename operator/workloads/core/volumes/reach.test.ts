import { expect, test } from 'vitest';
import { KubeContext } from '../../../../test/fakes/operator/kube-context.ts';
import { KubeError } from '../../../kube/mod.ts';
import { exampleClaim, examplePod } from '../fixtures/facts.ts';
import { findZone } from '../node-state.ts';
import { findVolumeLoss } from './reach.ts';

const NO_NODE = "0/2 nodes are available: 2 node(s) didn't match PersistentVolume's node affinity.";
const CORDONED = `${NO_NODE} 1 node(s) were unschedulable.`;

const on = (...values: string[]) => ({
  spec: {
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: 'host', operator: 'In', values }] }],
      },
    },
  },
});
const tainted = (key: string) => ({ spec: { taints: [{ key: `node.kubernetes.io/${key}` }] } });
const FORBIDDEN = new KubeError('no right', { status: 403, reason: 'Forbidden' });

function contextWith(found: object, nodes: readonly object[] = []) {
  const reads: unknown[] = [];
  const find = (_resource: unknown, key: unknown) => {
    reads.push(key);
    return found === FORBIDDEN ? Promise.reject(FORBIDDEN) : Promise.resolve(found);
  };
  const list = () => Promise.resolve(nodes);
  return { reads, client: { ...new KubeContext().context.client, find, list } as never };
}

test.each([
  ['its node is gone', on('a'), [], NO_NODE, 'Certain'],
  ['its node is out of service', on('a'), [tainted('out-of-service')], NO_NODE, 'Certain'],
  ['its node is only silent', on('a'), [tainted('unreachable')], NO_NODE, undefined],
  ['any node can reach it', {}, [], NO_NODE, undefined],
  ['its affinity is not understood', on('a', 'b'), [], NO_NODE, 'Likely'],
  ['it may not be read', FORBIDDEN, [], NO_NODE, 'Likely'],
  ['it may not be read, and a node is cordoned', FORBIDDEN, [], CORDONED, undefined],
  ['it may not be read, and nodes are full', FORBIDDEN, [], 'Insufficient cpu', undefined],
])('the volume of a pod without a node, if %s', async (...row) => {
  const [, volume, nodes, message, loss] = row;
  const pod = examplePod('it-0', { trouble: { reason: 'Unschedulable', message } });
  const unit = { pod, claims: [exampleClaim('it-0')] };
  expect(await findVolumeLoss(contextWith(volume, nodes), unit)).toBe(loss);
});

test('the zone of a pod is read once, and is unknown without the right', async () => {
  const pod = { metadata: {}, spec: { nodeName: 'a' } } as never;
  expect(await findZone(contextWith(FORBIDDEN), pod)).toBeUndefined();
  const context = contextWith({ metadata: { labels: { 'topology.kubernetes.io/zone': 'z' } } });
  expect([await findZone(context, pod), await findZone(context, pod)]).toEqual(['z', 'z']);
  expect(context.reads).toEqual([{ name: 'a' }]);
});
