/**
 * Takes a running cluster from one mode of `tls` or `auth` to another. Pure.
 *
 * Invariant: unsecured servers and enforcing servers never run at the same time. In between, all
 * servers go through a middle mode, in which they encrypt and sign their own calls but refuse nobody.
 */
import {
  annotations,
  type RocketMQCluster,
  securityNames,
  serversSignIn,
} from '../../../manifest/mod.ts';
import { concernsPods, type LiveChild } from '../components.ts';
import { isUnsigned } from '../identities.ts';
import { followsCluster, isLeavingSet } from '../leaving-sets.ts';
import { withKeptProtection } from './kept-protection.ts';

const OPEN = 0;
const MIDDLE = 1;
const CLOSED = 2;
const TLS_MODES = ['Disabled', 'Permissive', 'Enforcing'] as const;

export interface Steps {
  /** The cluster with the modes that its components should have now. */
  readonly cluster: RocketMQCluster;
  /** Why the components do not have the wanted modes yet; undefined if they have them. */
  readonly pending: string | undefined;
}

/** Whether each Secret exists. Running components start to use a Secret only once it exists. */
export interface Available {
  readonly tls: boolean;
  readonly auth: boolean;
}

/** `mayHaveGuests`: brokers that do not sign may rely on the servers. See `guests.ts`. */
export function nextSteps(
  wanted: RocketMQCluster,
  children: readonly LiveChild[],
  available: Available,
  mayHaveGuests = false,
): Steps {
  const running = children.filter((child) => !child.isDeleting || isLeavingSet(child));
  const isSettled = running.every(hasOnlyCurrentPods);
  const following = (block: 'auth' | 'tls'): LiveChild[] =>
    running.filter((child) => !child.isDeleting || followsCluster(wanted, child, block));
  const followers = { tls: following('tls'), auth: following('auth'), isSettled };
  const kept = withKeptProtection(wanted, followers);
  const goal = kept.cluster;
  const tls = tlsStep(goal, followers.tls, { isSettled, isAvailable: available.tls });
  const facts = { isSettled, isAvailable: available.auth, mayHaveGuests };
  const auth = authStep(goal, followers.auth, facts);
  const waits = [kept.state, tls.state, auth.state].filter((state) => state !== undefined);
  return {
    cluster: { ...goal, spec: { ...goal.spec, ...tls.fields, ...auth.fields } },
    pending:
      waits.length === 0
        ? undefined
        : `${waits.join(' and ')} until all pods are ready for the next step`,
  };
}

interface Facts {
  readonly isSettled: boolean;
  readonly isAvailable: boolean;
  readonly mayHaveGuests?: boolean;
}

interface Step {
  readonly fields: Pick<RocketMQCluster['spec'], 'tls' | 'auth'>;
  /** Describes the current mode. Absent once the wanted mode is reached. */
  readonly state?: string;
}

function signsAsServer({ metadata }: RocketMQCluster, { security: { auth } }: LiveChild): boolean {
  const signs = auth?.enabled === true || auth?.serversSignIn === true;
  return signs && auth.serverSecretName === securityNames(metadata).serverSecret;
}

function tlsStep(
  { metadata, spec }: RocketMQCluster,
  running: readonly LiveChild[],
  facts: Facts,
): Step {
  const { tlsSecret } = securityNames(metadata);
  const { mode = 'Disabled', clientAuth = 'None' } = spec.tls ?? {};
  const goal = TLS_MODES.indexOf(mode);
  const level = nextLevel(goal, running, (one) => tlsLevelOf(one, tlsSecret), facts);
  if (level === goal) return { fields: {} };
  if (level === OPEN) return { fields: { tls: {} }, state: 'tls is Disabled' };
  const lenient = clientAuth === 'Required' ? 'Optional' : clientAuth;
  return {
    fields: { tls: { ...spec.tls, mode: 'Permissive', clientAuth: lenient } },
    state: 'tls is Permissive',
  };
}

function authStep(wanted: RocketMQCluster, running: readonly LiveChild[], facts: Facts): Step {
  const { metadata, spec } = wanted;
  const { serverSecret, proxySecret } = securityNames(metadata);
  const goal = authLevel(spec.auth);
  const levelOf = (one: LiveChild): number => authLevelOf(one, [serverSecret, proxySecret]);
  const levels = running.map(levelOf);
  const level = nextLevel(goal, running, levelOf, facts);
  // `logOnly` stays set for a while after `enabled` is switched off. `authProperties` explains why.
  const mustStay = !facts.isSettled || facts.mayHaveGuests === true;
  const isOpening = mustStay && running.some((one) => inheritsLogOnly(wanted, one));
  const isLenient = isOpening || levels.includes(MIDDLE) || toleratesUnsigned(wanted, running);
  const logOnly = level === MIDDLE || (level === OPEN && isLenient);
  const isLeftOut = level === OPEN && spec.auth?.enabled === undefined;
  const fields = { auth: { ...spec.auth, ...(!isLeftOut && { enabled: level > OPEN }), logOnly } };
  if (level === goal) return { fields };
  return { fields, state: level === OPEN ? 'auth is off' : 'auth only logs' };
}

/** Without users: whether some servers sign their calls, and must serve others that do not. */
function toleratesUnsigned(wanted: RocketMQCluster, running: readonly LiveChild[]): boolean {
  if (serversSignIn(wanted)) return wanted.spec.auth?.logOnly === true || running.some(isUnsigned);
  return running.some((one) => signsAsServer(wanted, one) && !findOwnAuth(wanted, one));
}

/** Whether the component has `logOnly` from the cluster, and not from an `auth` of its own. */
function inheritsLogOnly(wanted: RocketMQCluster, child: LiveChild): boolean {
  const own = findOwnAuth(wanted, child);
  const follows = own === undefined || (own.logOnly !== true && serversSignIn(wanted));
  return child.security.auth?.logOnly === true && follows;
}

function findOwnAuth({ metadata, spec }: RocketMQCluster, child: LiveChild) {
  const given = {
    NameServer: spec.nameServer,
    Controller: spec.controller,
    BrokerSet: spec.brokerSets.find(({ name }) => `${metadata.name}-${name}` === child.name),
    Proxy: spec.proxy,
  }[child.kind];
  return given?.auth;
}

/** The next security level. A leaving set can delay the step to `goal`, but cannot revert it. */
function nextLevel(
  goal: number,
  running: readonly LiveChild[],
  levelOf: (child: LiveChild) => number,
  { isSettled, isAvailable }: Facts,
): number {
  const levels = running.filter((child) => !isLeavingSet(child)).map(levelOf);
  if (levels.length === 0) return goal;
  if (!isAvailable && levels.every((level) => level === OPEN)) return OPEN;
  if (goal === MIDDLE || levels.includes(CLOSED - goal)) return MIDDLE;
  const isStepDone = isSettled && running.every((child) => levelOf(child) !== CLOSED - goal);
  return isStepDone || levels.includes(goal) ? goal : MIDDLE;
}

export function hasOnlyCurrentPods(child: LiveChild): boolean {
  const isPaused = child.annotations[annotations.paused.name] === 'true';
  // A leaving set is never ready, so check that it has no work in progress instead.
  const isIdle = isLeavingSet(child) && child.stalled === undefined && !concernsPods(child.work);
  return !isPaused && (child.isSettled || isIdle || child.phase === 'Suspended');
}

/** The component's TLS level. A component with its own Secret counts as `OPEN` in these steps. */
function tlsLevelOf({ kind, security }: LiveChild, secretName: string): number {
  const { tls, brokerTls } = security;
  const [mode, name] =
    kind === 'Proxy'
      ? [brokerTls?.mode, brokerTls?.secretName]
      : [tls?.mode, tls?.issuer?.secretName];
  return name === secretName ? TLS_MODES.indexOf(mode ?? 'Disabled') : OPEN;
}

function authLevelOf({ security: { auth } }: LiveChild, secretNames: readonly string[]): number {
  return secretNames.includes(auth?.serverSecretName ?? '') ? authLevel(auth) : OPEN;
}

function authLevel(auth: RocketMQCluster['spec']['auth']): number {
  if (auth?.enabled !== true) return OPEN;
  return auth.logOnly === true ? MIDDLE : CLOSED;
}
