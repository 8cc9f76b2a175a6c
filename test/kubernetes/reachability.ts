/**
 * Answers whether a pod may reach a port of another, by the ingress rules of Kubernetes' NetworkPolicy.
 * No network of the tests enforces policies. It shares no code with the operator, and throws on the
 * parts of a policy that it does not know.
 */
import assert from 'node:assert/strict';

type Labels = Readonly<Record<string, string>>;

export interface Pod {
  readonly namespace: string;
  readonly labels: Labels;
}

interface Selector {
  readonly matchLabels?: Labels;
  readonly matchExpressions?: readonly { key: string; operator: string; values?: string[] }[];
}

interface Peer {
  readonly podSelector?: Selector;
  readonly namespaceSelector?: Selector;
}

interface Ports {
  readonly protocol?: string;
  readonly port?: number;
  readonly endPort?: number;
}

export interface Policy {
  readonly metadata: { readonly namespace: string };
  readonly spec: {
    readonly podSelector?: Selector;
    readonly policyTypes?: readonly string[];
    readonly ingress?: readonly { from?: readonly Peer[]; ports?: readonly Ports[] }[];
  };
}

/** The TCP ports of `to` that `from` may not reach. `from` is undefined for a host that is no pod. */
export function closedPorts(policies: readonly Policy[], from: Pod | undefined, to: Pod): number[] {
  const isolating = policies.filter(
    ({ metadata, spec: { podSelector = {}, policyTypes = ['Ingress'] } }) =>
      metadata.namespace === to.namespace &&
      policyTypes.includes('Ingress') &&
      matches(podSelector, to.labels),
  );
  if (isolating.length === 0) return [];
  // In a rule, an empty list means the same as no list: all peers, or all ports.
  const allowed = isolating
    .flatMap(({ spec }) => spec.ingress ?? [])
    .filter((rule) => !rule.from?.length || rule.from.some((peer) => isPeer(peer, from, to)))
    .flatMap(({ ports }): readonly Ports[] => (ports?.length ? ports : [{}]));
  const all = Array.from({ length: 65_535 }, (_, at) => at + 1);
  return all.filter((port) => !allowed.some((ports) => covers(ports, port)));
}

function matches({ matchLabels = {}, matchExpressions = [] }: Selector, labels: Labels): boolean {
  const holds = ({ key, operator, values = [] }: (typeof matchExpressions)[number]): boolean => {
    const isIn = key in labels && values.includes(labels[key] ?? '');
    const answers: Record<string, boolean> = {
      In: isIn,
      NotIn: !isIn,
      Exists: key in labels,
      DoesNotExist: !(key in labels),
    };
    return answers[operator] ?? assert.fail(`No operator: ${operator}`);
  };
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(holds)
  );
}

function isPeer({ podSelector, namespaceSelector }: Peer, from: Pod | undefined, to: Pod): boolean {
  assert(podSelector ?? namespaceSelector, 'Expected a peer with a selector');
  if (from === undefined) return false;
  const isInNamespace =
    namespaceSelector === undefined
      ? from.namespace === to.namespace
      : matches(namespaceSelector, { 'kubernetes.io/metadata.name': from.namespace });
  return isInNamespace && matches(podSelector ?? {}, from.labels);
}

function covers({ protocol = 'TCP', port, endPort = port }: Ports, wanted: number): boolean {
  if (typeof port === 'string') assert.fail('Expected a port by its number');
  return protocol === 'TCP' && (port ?? 1) <= wanted && wanted <= (endPort ?? 65_535);
}
