/** Whether a list of those who may connect is opened. A new entry that names somebody is no loss. Pure. */
import type { Judge } from './decision.ts';

interface Selector {
  readonly matchLabels?: Readonly<Record<string, string>>;
  readonly matchExpressions?: readonly unknown[];
}

/** An entry in `from` of a NetworkPolicy. */
interface Peer {
  readonly podSelector?: Selector;
  readonly namespaceSelector?: Selector;
  readonly ipBlock?: { readonly cidr?: string; readonly except?: readonly string[] };
}

export function peersOpened(result: string): Judge {
  return ({ before = [], now }) => {
    if (now === undefined) return `left out: ${result}`;
    const former = (before as readonly Peer[]).map(conditionsOf);
    const opened = (now as readonly Peer[]).find((peer) => isOpened(conditionsOf(peer), former));
    return (
      opened && `${JSON.stringify(opened).replaceAll('"', '')} has fewer conditions: ${result}`
    );
  };
}

export const rangesOpened: Judge = ({ before, now, specs }) =>
  specs.now['external'] !== undefined && !admitsAll(before) && admitsAll(now)
    ? 'all addresses may connect'
    : undefined;

function admitsAll(ranges: unknown = []): boolean {
  const list = ranges as readonly string[];
  return list.length === 0 || list.some(isEverywhere);
}

function isEverywhere(range: string): boolean {
  return range.endsWith('/0');
}

const OWN_NAMESPACE = 'own namespace';

function isOpened(now: ReadonlySet<string>, former: readonly ReadonlySet<string>[]): boolean {
  if (former.some((one) => one.isSubsetOf(now))) return false;
  const namesNobody = now.isSubsetOf(new Set([OWN_NAMESPACE]));
  return namesNobody || former.some((one) => now.isSubsetOf(one));
}

/** All that must be true of somebody whom this entry admits. */
function conditionsOf({ podSelector, namespaceSelector, ipBlock }: Peer): Set<string> {
  if (ipBlock !== undefined) {
    const { cidr = '', except = [] } = ipBlock;
    return new Set([...(isEverywhere(cidr) ? [] : [cidr]), ...except.map((one) => `not ${one}`)]);
  }
  return new Set([
    ...termsOf('pod', podSelector),
    ...(namespaceSelector === undefined
      ? [OWN_NAMESPACE]
      : termsOf('namespace', namespaceSelector)),
  ]);
}

function termsOf(kind: string, selector: Selector | undefined): string[] {
  const terms = [
    ...Object.entries(selector?.matchLabels ?? {}),
    ...(selector?.matchExpressions ?? []),
  ];
  return terms.map((term) => JSON.stringify([kind, term]));
}
