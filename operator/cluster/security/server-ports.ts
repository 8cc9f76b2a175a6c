/** The condition `ServerPortsClosed`: whether strangers can act as servers, and why. Pure. */
import {
  type Condition,
  type ReasonOf,
  type RocketMQCluster,
  type StatedCondition,
  serversOf,
  serversSignIn,
} from '../../../manifest/mod.ts';
import { isOldRelease } from '../../workloads/core/release.ts';
import type { LiveChild } from '../components.ts';
import { isUnsigned } from '../identities.ts';
import { shownChild } from '../plan.ts';
import { hasOnlyCurrentPods } from './security-steps.ts';

export type PortsCondition = StatedCondition<'ServerPortsClosed'>;

export interface PortFacts {
  readonly wanted: RocketMQCluster;
  /** The cluster with the modes that its components get now. */
  readonly stepped: RocketMQCluster;
  readonly children: readonly LiveChild[];
  /** The result of `findGuests`. */
  readonly guests: readonly string[] | undefined;
  readonly before: readonly Condition[] | undefined;
}

const type = 'ServerPortsClosed';
const OPENING_KEYS = ['accessLogOnly', 'replicationPortOpen'];
const NAMES_SHOWN_MAX = 10;

export const PORTS_NOT_CHECKED: PortsCondition = {
  type,
  status: 'Unknown',
  reason: 'Unknown',
  message: 'not checked yet',
};

export function portsCondition(facts: PortFacts): PortsCondition {
  const { wanted } = facts;
  const choice = findOpeningField(wanted);
  if (choice !== undefined) return open('ByChoice', `the spec has ${choice}`);
  const hasUsers = wanted.spec.auth?.enabled === true;
  if (!hasUsers && !serversSignIn(wanted)) {
    const message =
      'a component has users of its own: give all server components the same `auth.serverSecretName`, and `auth.enabled` or `auth.serversSignIn`';
    return { type, status: 'Unknown', reason: 'OwnUsers', message };
  }
  const message = 'only servers can copy the log, vote or register a broker';
  const closed = { type, status: 'True', reason: 'Closed', message } as const;
  return (hasUsers ? undefined : findObstacle(facts)) ?? findStep(facts) ?? closed;
}

function findOpeningField({ spec }: RocketMQCluster): string | undefined {
  const servers = serversOf(spec);
  if ([spec, ...servers].some((one) => one?.auth?.logOnly === true)) return '`auth.logOnly`';
  const key = OPENING_KEYS.find((name) =>
    servers.some((one) => one?.config?.[name]?.trim().toLowerCase() === 'true'),
  );
  return key && `\`config.${key}\``;
}

/** Without users, servers before 0.4.0 refuse nobody, even if they sign their own calls. */
function findObstacle({ children, guests }: PortFacts): PortsCondition | undefined {
  const old = children.filter(({ kind, release }) => kind !== 'Proxy' && isOldRelease(release));
  if (old.length > 0) {
    const names = old.map(shownChild).join(', ');
    return open('OlderVersion', `the ports close when these have 0.4.0 or later: ${names}`);
  }
  if (guests === undefined) {
    return open('Closing', 'the name servers must first run for a minute, and list their brokers');
  }
  if (guests.length === 0) return undefined;
  const names = guests.slice(0, NAMES_SHOWN_MAX).join(', ');
  return open(
    'OtherBrokers',
    `the ports close when these brokers have left, or are BrokerSets with the cluster's \`auth.serverSecretName\`: ${names}`,
  );
}

/** Closed ports stay closed while pods restart, so only open ones wait for the pods. */
function findStep({ stepped, children, before = [] }: PortFacts): PortsCondition | undefined {
  const wereOpen = before.some((one) => one.type === type && one.status === 'False');
  const servers = children.filter(({ kind }) => kind !== 'Proxy');
  const tolerates = (one: LiveChild): boolean =>
    isUnsigned(one) ||
    one.security.auth?.logOnly === true ||
    (wereOpen && !hasOnlyCurrentPods(one));
  const isClosing = stepped.spec.auth?.logOnly === true || servers.some(tolerates);
  return isClosing ? open('Closing', 'all pods must first sign their calls') : undefined;
}

function open(reason: ReasonOf<typeof type>, message: string): PortsCondition {
  return { type, status: 'False', reason, message };
}
