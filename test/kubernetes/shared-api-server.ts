/**
 * A Kubernetes without nodes, with our CRDs, for one test file after another. A start takes several
 * seconds of processor time, so each worker of a test run keeps its Kubernetes. Before the next file
 * gets it, all objects that were created since its start are deleted in etcd. If a file changed a
 * CRD, a built-in role or another object of the start, the next file gets a new Kubernetes.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { type ApiServer, startApiServer } from './api-server.ts';
import type { KubeObject } from './kube-api.ts';

const CRDS = fileURLToPath(new URL('../../crds', import.meta.url));

/** Kubernetes creates and changes these objects by itself, at any time. */
const OWN_KEYS: readonly RegExp[] = [
  /^\/registry\/(?:masterleases|flowschemas|ranges\/serviceips)/,
  /^\/registry\/(?:leases|serviceaccounts|configmaps)\/kube-system\//,
  /^\/registry\/serviceaccounts\/(?:default|kube-[a-z-]+)\/default$/,
  /^\/registry\/configmaps\/(?:default|kube-[a-z-]+)\/kube-root-ca\.crt$/,
];
/** A kind cannot be removed without a trace: the controllers keep watching it. */
const CRD_KEYS = '/registry/apiextensions.k8s.io/';

/** Controllers with an outdated cache may create objects again for a moment. */
const SETTLE_MS = 300;
const ROUNDS_MAX = 10;

/** The revision of the last change of each key in etcd. */
type Revisions = Readonly<Record<string, string>>;

let isBorrowed = false;

/** Closing the server leaves it running; `clusters.ts` ends it after the last file. */
export async function borrowApiServer(): Promise<ApiServer> {
  assert(!isBorrowed, 'A test file can borrow one API server at a time');
  isBorrowed = true;
  const name = `t${process.ppid}-w${process.env['VITEST_POOL_ID']}`;
  const start = () => startApiServer(['--api-only', '--crds', CRDS], name);
  let server = await start();
  if (!(await reset(server))) {
    await server.close();
    server = await start();
    assert(await reset(server));
  }
  const close = (): Promise<void> => {
    isBorrowed = false;
    server.api[Symbol.dispose]();
    return Promise.resolve();
  };
  return { ...server, close, [Symbol.asyncDispose]: close };
}

/** The objects of our kinds as etcd has them, which no request to the API server shows. */
export async function storedObjects({ kubeconfig }: ApiServer): Promise<readonly KubeObject[]> {
  const range = { key: btoa('/registry/gantrymq.io/'), range_end: btoa('/registry/gantrymq.io0') };
  const { kvs } = (await callEtcd(etcdOf(kubeconfig), 'range', range)) as {
    kvs: readonly { value: string }[];
  };
  return kvs.map(({ value }) => JSON.parse(atob(value)) as KubeObject);
}

function etcdOf(kubeconfig: string): string {
  return readFileSync(join(dirname(kubeconfig), 'etcd-url'), 'utf8').trim();
}

/** Returns whether the server has only the objects of its start. The first call records them. */
async function reset({ kubeconfig }: ApiServer): Promise<boolean> {
  const etcd = etcdOf(kubeconfig);
  const file = join(dirname(kubeconfig), 'first-revisions.json');
  if (!existsSync(file)) {
    writeFileSync(file, JSON.stringify(await readRevisions(etcd)));
    return true;
  }
  const first = JSON.parse(readFileSync(file, 'utf8')) as Revisions;
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const now = await readRevisions(etcd);
    const added = Object.keys(now).filter((key) => !(key in first));
    const isChanged = Object.keys(first).some((key) => now[key] !== first[key]);
    if (isChanged || added.some((key) => key.startsWith(CRD_KEYS))) return false;
    if (added.length === 0) return true;
    for (const key of added) await callEtcd(etcd, 'deleterange', { key: btoa(key) });
    await sleep(SETTLE_MS);
  }
  return false;
}

async function readRevisions(etcd: string): Promise<Revisions> {
  const range = { key: btoa('/registry/'), range_end: btoa('/registry0'), keys_only: true };
  const { kvs } = (await callEtcd(etcd, 'range', range)) as {
    kvs: readonly { key: string; mod_revision: string }[];
  };
  const all = kvs.map(({ key, mod_revision }) => [atob(key), mod_revision] as const);
  return Object.fromEntries(all.filter(([key]) => !OWN_KEYS.some((own) => own.test(key))));
}

async function callEtcd(etcd: string, call: string, request: object): Promise<unknown> {
  const body = JSON.stringify(request);
  const answer = await fetch(`${etcd}/v3/kv/${call}`, { method: 'POST', body });
  if (!answer.ok) throw new Error(`Cannot call ${call} of etcd: ${await answer.text()}`);
  return await answer.json();
}
