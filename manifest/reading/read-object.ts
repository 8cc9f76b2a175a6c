/**
 * Reads an object from the API server as a manifest with all defaults, or returns its problems. The
 * object is validated again, because the installed CRD may be older than the operator. Fields that the
 * API server sets are ignored.
 */

import { ISSUER_KEYS } from '../fields/shared-rules.ts';
import { childrenOf } from '../kinds/cluster-children.ts';
import { issuerNames } from '../kinds/cluster-security.ts';
import { type KindName, kinds, type Read } from '../kinds/kinds.ts';
import type { RocketMQCluster } from '../kinds/rocketmq-cluster.ts';
import type { Problem } from '../schema/check.ts';
import { isTooDeep, LEVELS_MAX } from '../schema/depth.ts';
import type { Named, Runner } from '../schema/rule.ts';
import type { StalledReason } from '../vocabulary/conditions.ts';

type Manifests = {
  readonly [Name in KindName]: Extract<
    ReturnType<(typeof kinds)[Name]['read']>,
    { readonly manifest: unknown }
  >['manifest'];
};

/** The condition `Stalled` of an object that cannot be used. */
export interface Unusable {
  readonly reason: StalledReason & ('InvalidSpec' | 'NotImplemented');
  readonly message: string;
  readonly problems: readonly Problem[];
}

type Answer<Name extends KindName> = { readonly manifest: Manifests[Name] } | Unusable;

/**
 * Caches the result for each object, because every reconcile of a broker set also reads its name
 * server. This works because the operator's caches return the same immutable object until it changes.
 */
const answers = new WeakMap<object, Answer<KindName>>();

export function readObject<Name extends KindName>(kind: Name, raw: unknown): Answer<Name> {
  // Use a cached result only if the object's `kind` field equals the requested kind.
  const known = isBlock(raw) && raw['kind'] === kind ? answers.get(raw) : undefined;
  if (known !== undefined) return known as Answer<Name>;
  const { status } = (isBlock(raw) ? raw : {}) as Partial<Named<unknown>>;
  const read = isTooDeep(raw)
    ? { problems: [TOO_DEEP] }
    : readKind(kind, written(raw), 'operator', status);
  const answer = 'manifest' in read ? read : unusable(read.problems);
  if (isBlock(raw) && raw['kind'] === kind) answers.set(raw, answer);
  return answer;
}

const TOO_DEEP: Problem = {
  path: 'spec',
  message: `is nested deeper than the ${LEVELS_MAX} levels that it may have`,
};

/** Reads `value` as a manifest that `runner` can run. Also checks the components of a cluster. */
export function readKind<Name extends KindName>(
  kind: Name,
  value: unknown,
  runner: Runner,
  status?: Named<unknown>['status'],
): Read<Manifests[Name]> {
  const read = kinds[kind].read(value) as Read<Manifests[Name]>;
  if ('problems' in read) return read;
  const refusals = kinds[kind].refusals as (
    manifest: Manifests[Name],
    runner: Runner,
  ) => readonly Problem[];
  const { manifest } = read;
  const inChildren =
    manifest.kind === 'RocketMQCluster' ? problemsOfChildren(manifest, runner) : [];
  const problems = [
    ...refusals(status ? { ...manifest, status } : manifest, runner),
    ...inChildren,
  ];
  return problems.length > 0 ? { problems } : read;
}

/** Problems of the components, each with its path in the RocketMQCluster. */
function problemsOfChildren(cluster: RocketMQCluster, runner: Runner): Problem[] {
  // Skip problems with `issuersSecretName`. It comes from the cluster's issuers, already refused.
  const derived = runner !== 'operator' && issuerNames(cluster).length > 0 && ISSUER_KEYS.path;
  return childrenOf(cluster).flatMap(({ kind, manifest, placeOf }) => {
    const read = readKind(kind, manifest, runner);
    if ('manifest' in read) return [];
    return read.problems
      .filter(({ path }) => path !== derived)
      .map((problem) => {
        const { path } = problem;
        const field = path === 'kind' ? '' : /^spec\.?(.*)$/.exec(path)?.[1];
        return { ...problem, path: field === undefined ? 'metadata.name' : placeOf(field) };
      });
  });
}

function written(raw: unknown): unknown {
  if (!isBlock(raw)) return raw;
  const { apiVersion, kind, metadata, spec } = raw;
  if (!isBlock(metadata)) return raw;
  const { name, namespace, labels, annotations } = metadata;
  const given = Object.entries({ name, namespace, labels, annotations });
  const present = given.filter(([, value]) => value !== undefined);
  const rest = { apiVersion, kind, ...(spec !== undefined && { spec }) };
  return { ...rest, metadata: Object.fromEntries(present) };
}

function unusable(problems: readonly Problem[]): Unusable {
  const wrong = problems.filter(({ isUnimplemented }) => isUnimplemented !== true);
  const reported = wrong.length > 0 ? wrong : problems;
  return {
    reason: wrong.length > 0 ? 'InvalidSpec' : 'NotImplemented',
    // A problem in an inherited field is reported once.
    message: [...new Set(reported.map(({ path, message }) => `${path}: ${message}`))].join('\n'),
    problems,
  };
}

function isBlock(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
