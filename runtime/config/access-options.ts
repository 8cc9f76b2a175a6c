/** Options for authentication and authorization, with RocketMQ's names where it has them. */
import { type ConfigOf, flag, flagOr, type Option, secret, text } from './options.ts';

const whitelist = { fallback: '', pattern: /^[\w.,;\s]*$/, expected: 'a list with commas' };
const folder = { fallback: '', pattern: /^(?:\/.*)?$/, expected: 'an absolute path' };
const RANGE = String.raw`[\da-fA-F.:]+(?:/\d{1,3})?`;

export const accessOptions = {
  authenticationEnabled: flag({
    fallback: false,
    doc: 'Whether requests must be signed by a user. Name servers and controllers check only requests that change something or read settings, and know only the users of their options.',
  }),
  authorizationEnabled: {
    ...flagOr('withRules', {
      fallback: {
        says: '`withRules` with `authenticationEnabled`, else `false`',
        of: (known) => known.text('authenticationEnabled') === 'true' && 'withRules',
      },
      doc: 'Whether users that are not `Super` may do only what their rules allow. `withRules`: only users that have or had a rule. With authentication, changes of users, rules and settings always need `Super` or a rule.',
    }),
    // Mistakes in its value are treated like those of RocketMQ's other flags.
    type: 'flag',
  },
  accessLogOnly: flag({
    fallback: false,
    live: true,
    doc: 'Serves the requests that would be refused, and only logs and counts them. Requests that change users or could read passwords are still refused.',
  }),
  initAuthenticationUser: secret({
    fallback: '',
    doc: 'The first `Super` user, as `{"username": "…", "password": "…"}`. A member `otherPassword` is valid too. On a broker, a stored user of that name takes its place. It cannot be deleted while the option names it.',
  }),
  innerClientAuthenticationCredentials: secret({
    fallback: '',
    doc: 'The `Super` user with which servers call each other, as `{"accessKey": "…", "secretKey": "…"}`. A member `otherSecretKey` is accepted too. Even without authentication, brokers, name servers and controllers sign with it, and require it on the replication port and for the requests that only servers send.',
  }),
  signAsRole: flag({
    fallback: false,
    doc: 'Signs with an identity of its role, such as `servers@proxy`, which follows from the user of the servers and has fewer rights. RocketMQ does not know these identities.',
  }),
  adminUserPath: text({
    ...folder,
    doc: 'Replaces `initAuthenticationUser`: a folder with the files `username`, `password` and perhaps `otherPassword`, such as a mounted Secret. Changes apply within five seconds. No request can change this user.',
  }),
  serverUserPath: text({
    ...folder,
    doc: 'Replaces `innerClientAuthenticationCredentials`, in the same way.',
  }),
  authenticationWhitelist: text({
    ...whitelist,
    doc: 'Requests that need no signature: codes, or names such as `apache.rocketmq.v2.QueryRouteRequest`.',
  }),
  authorizationWhitelist: text({ ...whitelist, doc: 'Requests that need no rule, in that form.' }),
  proxyProtocolSenders: text({
    fallback: '',
    pattern: new RegExp(`^(?:${RANGE}(?:[,;\\s]+${RANGE})*)?$`),
    expected: 'IP addresses or CIDR ranges, with commas',
    doc: 'The peers whose PROXY header counts as the address of the client: load balancers, and the brokers of a group with `groupListenPort`. Empty: all peers without authentication, and none with it.',
  }),
} as const;

type AccessConfig = Partial<ConfigOf<typeof accessOptions>>;

/** Options of brokers and proxies. */
export const tokenOptions = {
  authenticationEnabled: flag({
    fallback: {
      says: '`true` with `tokenIssuersPath`, else `false`',
      of: (known) => known.text('tokenIssuersPath') !== '',
    },
    doc: 'Whether requests must be signed by a user.',
  }),
  tokenIssuersPath: text({
    ...folder,
    doc: 'A JSON file that lists the issuers whose tokens sign users in. Changes apply within five seconds. While it is missing, there are none.',
  }),
  tokensWithoutTls: flag({
    fallback: false,
    doc: 'Accepts tokens on connections without TLS. Whoever reads a token can use it, so set this only if something else encrypts, such as a service mesh.',
  }),
} as const;

/** How RocketMQ writes that there is no user. */
const NO_USER = '{}';
const USERS = {
  initAuthenticationUser: ['username', 'password'],
  innerClientAuthenticationCredentials: ['accessKey', 'secretKey'],
} as const;

/** Checks these options; call it from the `check` of a schema. Its messages never show a password. */
export function checkAccess(config: ConfigOf<typeof accessOptions>): string[] {
  if (!config.authenticationEnabled) {
    const why = `authorizationEnabled is "${config.authorizationEnabled}": expected authenticationEnabled=true too`;
    if (config.authorizationEnabled) return [why];
  }
  return Object.entries(USERS).flatMap(([option, members]) => {
    const json = config[option as keyof typeof USERS];
    if (json === '' || hasTexts(json, members)) return [];
    // Even without authentication these users protect something, so a typing mistake must not pass.
    if (json === NO_USER && !config.authenticationEnabled) return [];
    const form = members.map((member) => `"${member}": "…"`).join(', ');
    return [`Cannot read a user: expected {${form}} in ${option}`];
  });
}

/** Checks that the user for calls between servers is set. `why` says what fails without that user. */
export function checkServerUser(config: ConfigOf<typeof accessOptions>, why: string): string[] {
  const { authenticationEnabled, innerClientAuthenticationCredentials, serverUserPath } = config;
  if (!authenticationEnabled || innerClientAuthenticationCredentials || serverUserPath) return [];
  return [
    `authenticationEnabled is "true": expected the same {"accessKey": "…", "secretKey": "…"} in innerClientAuthenticationCredentials of all servers, or ${why}`,
  ];
}

/** Whether a change of settings lets strangers act as servers, in a cluster where anybody may make it. */
export function opensServerPorts(before: AccessConfig, after: AccessConfig): boolean {
  if (before.authenticationEnabled || before.accessLogOnly || !after.accessLogOnly) return false;
  if (before.serverUserPath || before.adminUserPath) return true;
  return Object.entries(USERS).some(([option, members]) =>
    hasTexts(before[option as keyof typeof USERS] ?? '', members),
  );
}

/** Checks that a replica of an open broker with users can pass the closed replication port. */
export function checkReplicaOfUsers(
  config: ConfigOf<typeof accessOptions> & { readonly replicationPortOpen: boolean },
): string[] {
  if (config.authenticationEnabled || config.replicationPortOpen) return [];
  if (!namesInitialUser(config) || namesServerUser(config)) return [];
  return [
    'This broker has an initial user, so its log has passwords and only brokers may copy it: expected the same {"accessKey": "…", "secretKey": "…"} in innerClientAuthenticationCredentials of all brokers and proxies, or replicationPortOpen=true',
  ];
}

/** Checks that a broker with users has a key for their passwords, before its log reaches a bucket. */
export function checkKeyOfPasswords(
  config: ConfigOf<typeof accessOptions> & { readonly encryptionKeyPath: string },
): string[] {
  if (!config.authenticationEnabled && !namesInitialUser(config)) return [];
  if (namesServerUser(config) || config.encryptionKeyPath !== '') return [];
  return [
    'This broker has users and a bucket, which would get their passwords in plain text: expected encryptionKeyPath, or the same {"accessKey": "…", "secretKey": "…"} in innerClientAuthenticationCredentials of all brokers and proxies',
  ];
}

/** Looks at the options themselves, because a user that cannot be read still asks for protection. */
export function namesInitialUser(config: ConfigOf<typeof accessOptions>): boolean {
  return config.initAuthenticationUser !== '' || config.adminUserPath !== '';
}

export function namesServerUser(config: ConfigOf<typeof accessOptions>): boolean {
  const members = USERS.innerClientAuthenticationCredentials;
  return (
    config.serverUserPath !== '' || hasTexts(config.innerClientAuthenticationCredentials, members)
  );
}

const OLD_ACL = 'plain_acl.yml is not read: take it over with `gantry admin user import`';
const oldAclFlag = flag({
  fallback: false,
  doc: "RocketMQ's switch for `plain_acl.yml`, which is not read. `true` is accepted only with `authenticationEnabled` and `authorizationEnabled`.",
});

/** The option that turns on ACL 1.0. Brokers and proxies have it under different names. */
export const oldAclOption: Option<boolean> = {
  ...oldAclFlag,
  read: (raw) =>
    raw.toLowerCase() === 'true' ? { value: true, instead: OLD_ACL } : oldAclFlag.read(raw),
};

export function checkOldAcl<Key extends string>(
  config: ConfigOf<typeof accessOptions> & Readonly<Record<NoInfer<Key>, boolean>>,
  key: Key,
): string[] {
  if (!config[key] || config.authorizationEnabled === true) return [];
  return [
    `${key} is "true": expected authenticationEnabled=true and authorizationEnabled=true too. ${OLD_ACL}`,
  ];
}

function hasTexts(json: string, members: readonly string[]): boolean {
  try {
    const value = JSON.parse(json) as Record<string, unknown> | null;
    return members.every((name) => typeof value?.[name] === 'string' && value[name] !== '');
  } catch {
    return false;
  }
}
