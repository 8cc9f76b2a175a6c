/**
 * Stands in for the metrics-server, so that the real autoscaler of Kubernetes can run. The processor time
 * of a broker is made up from the messages that it really stores, because the real time depends on what
 * else this machine does.
 */
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { serverCertificate, serverKey } from '../../fakes/certificates.ts';
import { CLUSTER, run } from '../api-server.ts';
import type { KubeObject } from '../kube-api.ts';
import type { Namespace } from './namespace.ts';

const GROUP_VERSION = 'metrics.k8s.io/v1beta1';
const RESOURCES = {
  kind: 'APIResourceList',
  apiVersion: 'v1',
  groupVersion: GROUP_VERSION,
  resources: [
    { name: 'pods', singularName: '', namespaced: true, kind: 'PodMetrics', verbs: ['list'] },
  ],
};

/** `millicores` is the cost of one message a second. */
export async function serveMetricsApi(
  namespace: Namespace,
  millicores: number,
): Promise<Disposable> {
  const meter = new SendMeter(namespace, millicores);
  const answer = async ({ pathname, searchParams }: URL): Promise<object | undefined> => {
    if (pathname === `/apis/${GROUP_VERSION}`) return RESOURCES;
    if (!pathname.endsWith(`/namespaces/${namespace.name}/pods`)) return undefined;
    const pods = await namespace.list('pods', searchParams.get('labelSelector') ?? '');
    const items = (await Promise.all(pods.map((pod) => meter.measure(pod)))).flat();
    return { kind: 'PodMetricsList', apiVersion: GROUP_VERSION, metadata: {}, items };
  };
  const server = createServer({ cert: serverCertificate, key: serverKey }, (request, response) => {
    const reply = (status: number, body: object = {}) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    answer(new URL(request.url ?? '', 'https://metrics')).then(
      (body) => reply(body === undefined ? 404 : 200, body),
      () => reply(503),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  await register(namespace, (server.address() as AddressInfo).port);
  return {
    [Symbol.dispose]: () => {
      server.close().closeAllConnections();
    },
  };
}

async function register(namespace: Namespace, port: number): Promise<void> {
  const exposed = await run(CLUSTER, ['expose', String(port), '--name', namespace.nodes.name]);
  await namespace.apply(`
apiVersion: v1
kind: Service
metadata: { name: metrics }
spec: { type: ExternalName, externalName: ${exposed.split(':', 1)[0]} }
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: { name: v1beta1.metrics.k8s.io }
spec:
  service: { namespace: ${namespace.name}, name: metrics, port: ${port} }
  group: metrics.k8s.io
  version: v1beta1
  insecureSkipTLSVerify: true
  groupPriorityMinimum: 100
  versionPriority: 100
`);
  const available = ['--for=condition=Available', '--timeout=60s'];
  await namespace.kubectl('wait', 'apiservice/v1beta1.metrics.k8s.io', ...available);
}

class SendMeter {
  readonly #namespace: Namespace;
  readonly #millicores: number;
  readonly #last = new Map<string, { readonly atMs: number; readonly count: number }>();

  constructor(namespace: Namespace, millicores: number) {
    this.#namespace = namespace;
    this.#millicores = millicores;
  }

  /** The pod's usage since the last call; nothing at the first call, or if the pod does not answer. */
  async measure({ metadata: { name, namespace, uid }, spec }: KubeObject): Promise<object[]> {
    const count = await sumMetric(this.#namespace, name, 'rocketmq_messages_in_total');
    if (count === undefined) return [];
    const [before, atMs] = [this.#last.get(uid), Date.now()];
    this.#last.set(uid, { atMs, count });
    if (before === undefined) return [];
    const perSecond = (1000 * (count - before.count)) / (atMs - before.atMs);
    const usage = { cpu: `${Math.round(perSecond * this.#millicores)}m` };
    return [
      {
        metadata: { name, namespace },
        timestamp: new Date(atMs).toISOString(),
        window: `${atMs - before.atMs}ms`,
        containers: [{ name: spec.containers[0].name, usage }],
      },
    ];
  }
}

/** The sum of a metric's series in a pod; undefined if the pod does not answer. */
export async function sumMetric(namespace: Namespace, pod: string, metric: string) {
  const path = `/api/v1/namespaces/${namespace.name}/pods/${pod}:8090/proxy/metrics`;
  const page = await namespace.kubectl('get', '--raw', path).catch(() => undefined);
  return page
    ?.split('\n')
    .filter((line) => line.startsWith(`${metric}{`))
    .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}
