/** What the access options of a server mean. `config/access-options.ts` has checked their form. */
import type { StoredUser } from '../protocol/bodies/mod.ts';
import type { Credentials } from '../protocol/mod.ts';
import type { Address } from '../runtime/mod.ts';
import { isInRanges, parseRange } from './address-range.ts';

export interface AccessSettings {
  readonly authenticationEnabled: boolean;
  readonly authorizationEnabled: boolean;
  readonly accessLogOnly: boolean;
  readonly authenticationWhitelist: string;
  readonly authorizationWhitelist: string;
  readonly initAuthenticationUser: string;
  readonly innerClientAuthenticationCredentials: string;
  readonly proxyProtocolSenders: string;
}

type Members = Readonly<Record<string, string | undefined>>;

/** With which a server signs its calls of other servers; undefined if it has none. */
export function ownCredentialsOf(settings: AccessSettings): Credentials | undefined {
  const { accessKey, secretKey } = membersOf(settings.innerClientAuthenticationCredentials);
  return accessKey && secretKey ? { accessKey, secretKey } : undefined;
}

/** The users that the options name. They may do everything. */
export function configuredUsersOf(settings: AccessSettings): ReadonlyMap<string, StoredUser> {
  const admin = membersOf(settings.initAuthenticationUser);
  const own = membersOf(settings.innerClientAuthenticationCredentials);
  const users = new Map<string, StoredUser>();
  const add = (name?: string, password?: string, otherPassword?: string): void => {
    if (!name || !password) return;
    const kind = { userType: 'Super', userStatus: 'enable', policies: [] };
    users.set(name, { password, otherPassword, ...kind });
  };
  add(admin['username'], admin['password'], admin['otherPassword']);
  add(own['accessKey'], own['secretKey'], own['otherSecretKey']);
  return users;
}

/** Returns a test of whether the PROXY header of a peer counts. */
export function proxySendersOf(settings: AccessSettings): (peer: Address) => boolean {
  const listed = listOf(settings.proxyProtocolSenders);
  if (listed.length === 0) return () => !settings.authenticationEnabled;
  const ranges = listed.flatMap((text) => parseRange(text) ?? []);
  return ({ host }) => isInRanges(host, ranges);
}

export function listOf(text: string): string[] {
  return text.split(/[\s,;]+/).filter((part) => part !== '');
}

/** While authentication is off, the option may have any text. */
function membersOf(json: string): Members {
  try {
    const members = Object.entries(JSON.parse(json) as object);
    return Object.fromEntries(members.filter(([, value]) => typeof value === 'string'));
  } catch {
    return {};
  }
}
