/**
 * `kubectl gantry storage-version` changes the API version in which Kubernetes stores our objects (ADR
 * 76). Every step can be repeated. The last step removes the old version from `status.storedVersions`
 * of the CRD. Until then, the API server refuses any CRD that could not read the old objects.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { API_VERSION } from '../../manifest/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import type { Kubectl } from './kubectl.ts';
import { type KubeObject, listObjects } from './objects.ts';

interface Managed extends KubeObject {
  readonly metadata: KubeObject['metadata'] & {
    readonly managedFields?: readonly { readonly manager: string; readonly subresource?: string }[];
  };
}

interface Crd extends Managed {
  readonly spec: {
    readonly group: string;
    readonly names: { readonly plural: string };
    readonly versions: readonly { readonly name: string; readonly storage: boolean }[];
  };
}

const [GROUP] = API_VERSION.split('/');
const MANAGER = 'gantry-storage-version';
/** Time for all API servers to learn of a changed CRD. Kubernetes itself waits just as long. */
const SETTLE_MS = 5_000;
const TRIES_MAX = 5;
const NAMES_PER_CALL = 200;

export async function setStorageVersion(
  kubectl: Kubectl,
  version: string,
  onStored: (crd: string, count: number) => void,
  settleMs = SETTLE_MS,
): Promise<void> {
  const crds = (await listObjects<Crd>(kubectl, ['crd'])).filter(
    ({ spec }) => spec.group === GROUP,
  );
  const serves = ({ spec }: Crd): boolean => spec.versions.some(({ name }) => name === version);
  if (crds.length === 0 || !crds.every(serves)) {
    const message = `Cannot store objects as ${version}: the installed CRDs of Gantry do not serve that version; upgrade them first`;
    throw new CommandError('NotFound', message);
  }
  for (const crd of crds) await markForStorage(kubectl, crd, version);
  await sleep(settleMs);
  for (const { metadata, spec } of crds) {
    const count = await rewriteAll(kubectl, spec.names.plural, version);
    const stored = [{ op: 'replace', path: '/status/storedVersions', value: [version] }];
    await patch(kubectl, ['crd', metadata.name, '--subresource=status'], stored);
    onStored(metadata.name, count);
  }
}

async function markForStorage(kubectl: Kubectl, crd: Crd, version: string): Promise<void> {
  const target = ['crd', crd.metadata.name, '--show-managed-fields', '--output=json'];
  const marks = crd.spec.versions.flatMap(({ name }, index) => [
    { op: 'test', path: `/spec/versions/${index}/name`, value: name },
    { op: 'replace', path: `/spec/versions/${index}/storage`, value: name === version },
  ]);
  const { metadata } = JSON.parse(await patch(kubectl, target, marks)) as Crd;
  // Give up ownership of the field, or the next server-side apply of the CRD would conflict.
  const index = (metadata.managedFields ?? []).findIndex(
    ({ manager, subresource }) => manager === MANAGER && subresource === undefined,
  );
  if (index < 0) return;
  const path = `/metadata/managedFields/${index}`;
  await patch(kubectl, target, [
    { op: 'test', path: `${path}/manager`, value: MANAGER },
    { op: 'remove', path },
  ]);
}

/** Rewrites all objects and returns their number. An attempt fails if an object changes meanwhile. */
async function rewriteAll(kubectl: Kubectl, plural: string, version: string): Promise<number> {
  const resource = `${plural}.${version}.${GROUP}`;
  const listing = [resource, '--all-namespaces', '--show-managed-fields'];
  for (let tries = 1; ; tries++) {
    const objects = await listObjects<Managed>(kubectl, listing);
    const batches = Map.groupBy(objects, ({ metadata }, index) =>
      [
        metadata.namespace,
        metadata.managedFields?.length,
        Math.floor(index / NAMES_PER_CALL),
      ].join(),
    );
    try {
      for (const batch of batches.values()) await rewrite(kubectl, resource, batch, version);
      return objects.length;
    } catch (error) {
      if (!(error instanceof CommandError) || tries === TRIES_MAX) throw error;
    }
  }
}

/**
 * Patches a batch of objects, which makes Kubernetes store them again. The patch also updates the API
 * version of each field manager, because a server-side apply fails if the CRD lacks a manager's
 * version. All objects in a batch have the same namespace and the same number of managers.
 */
async function rewrite(
  kubectl: Kubectl,
  resource: string,
  batch: readonly Managed[],
  version: string,
): Promise<void> {
  const { namespace, managedFields = [] } = batch[0]?.metadata ?? {};
  const operations = managedFields.map((_manager, index) => ({
    op: 'replace',
    path: `/metadata/managedFields/${index}/apiVersion`,
    value: `${GROUP}/${version}`,
  }));
  const names = batch.map(({ metadata }) => metadata.name);
  await patch(kubectl, [resource, ...names, `--namespace=${namespace}`], operations);
}

function patch(kubectl: Kubectl, target: readonly string[], operations: object): Promise<string> {
  const options = ['--type=json', `--field-manager=${MANAGER}`];
  return kubectl.run(['patch', ...target, ...options, `--patch=${JSON.stringify(operations)}`]);
}
