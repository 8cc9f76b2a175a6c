/** The keys of `config` whose change can be a loss, for all roles. Pure. */
import {
  type Change,
  changed,
  type Judge,
  lowered,
  ordered,
  removed,
  told,
  type Values,
} from './decision.ts';

const OPEN = 'strangers may be served';
const PLAIN = 'connections may be read on the network';
const EARLY = 'messages may be deleted earlier';
const OLD_BACKUPS = 'earlier backups are no longer found';
const OLD_MESSAGES = 'tiered messages are no longer found';

const protects = (result: string): Judge => ordered(['false', undefined, 'true'], result);
const endangers =
  (result: string): Judge =>
  ({ before, now }) =>
    now === 'true' ? told(before, now, result) : undefined;
const exempts: Judge = (change) => (change.now ? changed(OPEN)(change) : undefined);
const moved =
  (result: string): Judge =>
  (change) =>
    change.before === undefined ? undefined : changed(result)(change);

/** Their values are passwords or paths, and only their presence counts. */
const PRESENT_KEYS: Readonly<Record<string, Judge>> = {
  innerClientAuthenticationCredentials: removed('the servers no longer sign their calls'),
  serverUserPath: removed('the servers no longer sign their calls'),
  tokenIssuersPath: removed(OPEN),
  managementTrustCertPath: removed('anybody may read the metrics'),
  proxyProtocolSenders: removed('clients may forge their address'),
  encryptionKeyPath: removed('backups and tiered messages are no longer encrypted'),
  otherSiteAddr: removed('the other site no longer gets a copy'),
};

export const LOSING_KEYS: Readonly<Record<string, Judge>> = {
  ...PRESENT_KEYS,
  authenticationEnabled: protects(OPEN),
  authorizationEnabled: ordered(['false', 'withrules', undefined, 'true'], 'users get more rights'),
  aclEnable: protects(OPEN),
  enableACL: protects(OPEN),
  authenticationWhitelist: exempts,
  authorizationWhitelist: exempts,
  accessLogOnly: endangers(OPEN),
  replicationPortOpen: endangers('strangers may copy the log'),
  enableAclRpcHookForClusterMode: endangers('clients may get the rights of the servers'),
  useTLS: protects(PLAIN),
  passwordsWithoutTls: endangers(PLAIN),
  tokensWithoutTls: endangers(PLAIN),
  otherSiteInsecure: endangers(PLAIN),
  managementTlsMode: ordered(['disabled', 'permissive', undefined, 'enforcing'], PLAIN),
  enableElectUncleanMaster: endangers('an election may lose acknowledged messages'),
  cleanFileForciblyEnable: ordered(['true', 'whenread', undefined, 'false'], EARLY),
  diskSharesEnable: protects(EARLY),
  retentionStartsAt: moved(EARLY),
  tierRetentionHours: changed(EARLY),
  tierEndpoint: removed(OLD_MESSAGES),
  tierBucket: moved(OLD_MESSAGES),
  tierPrefix: changed(OLD_MESSAGES),
  tierId: changed(OLD_MESSAGES),
  backupEndpoint: removed('no more backups are taken'),
  backupBucket: moved(OLD_BACKUPS),
  backupPrefix: moved(OLD_BACKUPS),
  backupId: changed(OLD_BACKUPS),
  backupSuspended: endangers('no more backups are taken'),
  backupPruning: ordered([undefined, 'true', 'false'], 'expired backups are deleted'),
  backupRetentionDays: lowered('older backups are deleted', 30),
};

export const judgeConfig: Judge = ({ before, now, specs }: Change) => {
  const was = losingKeysOf(before);
  const is = losingKeysOf(now);
  const messages = Object.entries(LOSING_KEYS).flatMap(([key, judge]) => {
    const [one, other] = [was[key], is[key]].map(asCompared);
    const message = one === other ? undefined : judge({ before: one, now: other, specs });
    return message === undefined ? [] : [`${key} ${message}`];
  });
  return messages.length === 0 ? undefined : messages.join('; ');
};

/** The part of `config` that is judged. It has no password. */
export function losingKeysOf(config: unknown): Values {
  const entries = Object.entries(config ?? {}).filter(([key]) => Object.hasOwn(LOSING_KEYS, key));
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Object.hasOwn(PRESENT_KEYS, key) ? 'set' : value]),
  );
}

/** Servers read flags and choices without regard to case or spaces. */
function asCompared(value: unknown): string | undefined {
  if (typeof value !== 'string') return undefined;
  const word = value.trim().toLowerCase();
  return /^(?:true|false|when|with|disabled|permissive|enforcing)/.test(word) ? word : value;
}
