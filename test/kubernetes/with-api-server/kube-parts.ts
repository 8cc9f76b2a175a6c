/** The operator's Kubernetes code, connected to a real API server for one test. */
import {
  ApiServer,
  type Binding,
  type Desired,
  httpTransport,
  type KubeClient,
  type KubeObject,
  kubeClient,
  loadCredentials,
} from '../../../operator/kube/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { silentLog } from '../../fakes/silent-log.ts';

export interface Connected extends Disposable {
  readonly runtime: Runtime;
  readonly server: ApiServer;
  client(binding?: Partial<Binding>): KubeClient;
}

export async function connect(kubeconfig: string): Promise<Connected> {
  const runtime = nodeRuntime({ log: silentLog });
  const { clock } = runtime;
  const { credentials } = await loadCredentials(kubeconfig, {
    clock,
    environment: {},
    homeFolder: '',
  });
  const transport = httpTransport(credentials, clock, 'gantry-operator/test');
  const server = new ApiServer(runtime, transport);
  return {
    runtime,
    server,
    client: (binding = {}) => kubeClient(server, { manager: 'gantry-test', ...binding }),
    [Symbol.dispose]: () => transport.close(),
  };
}

export interface ConfigMap extends KubeObject {
  readonly data?: Readonly<Record<string, string>>;
}

/** A ConfigMap that is visible in the operator's caches. */
export function configMap(name: string, data: Readonly<Record<string, string>>) {
  const metadata = {
    name,
    namespace: 'default',
    labels: { 'app.kubernetes.io/managed-by': 'gantry-operator' },
  };
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data } satisfies Desired & {
    data: object;
  };
}

export const inDefault = (name: string) => ({ namespace: 'default', name });
