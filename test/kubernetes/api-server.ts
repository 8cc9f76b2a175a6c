/**
 * A test file's own Kubernetes: etcd, API server and controller manager, without nodes or with real
 * ones. Run `install` first; `clusters.ts` removes what a test leaves.
 */
import { execFile } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { KubeApi } from './kube-api.ts';

export const CLUSTER = fileURLToPath(new URL('cluster', import.meta.url));

const cache = process.env['GANTRY_K8S_CACHE'] ?? join(homedir(), '.cache/gantry-kubernetes');

/** The folder with `kubectl`, `helm` and `gantry-tool`. */
export const PROGRAMS = join(cache, 'bin');

export interface ApiServer extends AsyncDisposable {
  readonly name: string;
  /** Path of an administrator's kubeconfig. */
  readonly kubeconfig: string;
  readonly api: KubeApi;
  /** Returns the output of `kubectl ARGS`; throws its error output if it fails. */
  kubectl(args: readonly string[], input?: string): Promise<string>;
  /** Runs `kubectl apply --server-side` for a manifest. */
  apply(yaml: string): Promise<string>;
  close(): Promise<void>;
}

let started = 0;

/** Short enough for `cluster`, and different from the names of all other tests on this machine. */
function uniqueName(): string {
  started++;
  return `t${process.pid}-${started}`;
}

/** If a Kubernetes of this name is up already, it is used as it is. */
export async function startApiServer(
  options: readonly string[] = ['--api-only'],
  name = uniqueName(),
): Promise<ApiServer> {
  const close = async (): Promise<void> => {
    api?.[Symbol.dispose]();
    await run(CLUSTER, ['down', '--name', name]);
  };
  let api: KubeApi | undefined;
  try {
    const kubeconfig = (await run(CLUSTER, ['up', ...options, '--name', name])).trim();
    api = new KubeApi(kubeconfig);
    const kubectl = (args: readonly string[], input?: string): Promise<string> =>
      run(join(PROGRAMS, 'kubectl'), ['--kubeconfig', kubeconfig, ...args], input);
    return {
      name,
      kubeconfig,
      api,
      kubectl,
      apply: (yaml) => kubectl(['apply', '--server-side', '-f', '-'], yaml),
      close,
      [Symbol.asyncDispose]: close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Building Kubernetes from source takes 8 to 20 minutes; everything else is faster. */
const TIMEOUT_MS = 45 * 60_000;

/** Returns a program's output; throws its error output if it fails. */
export function run(program: string, args: readonly string[], input?: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(
      program,
      args,
      { maxBuffer: 64 * 1024 * 1024, timeout: TIMEOUT_MS },
      (error, output, errors) => {
        if (error === null) resolve(output);
        else reject(new Error(`${errors}${output}` || error.message));
      },
    );
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(input);
  });
}
