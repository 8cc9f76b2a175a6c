/** Users and their access rules. Choices are read as text, so that a wrong name can be refused. */
import {
  type BodyOf,
  body,
  bool,
  codec,
  listOf,
  maybe,
  tableOf,
  text,
  whole,
} from '../codecs/body.ts';
import { Failure } from '../failures/failures.ts';
import { tenantEntry, tenantInfo } from './tenants.ts';

/** Only in Gantry: limits on one server. All but `connections` are for each second. */
const quota = body({
  connections: maybe(whole),
  receiveBytes: maybe(whole),
  receiveMessages: maybe(whole),
  sendBytes: maybe(whole),
  sendMessages: maybe(whole),
});
export type Quota = BodyOf<typeof quota>;

export const RATE_QUOTAS = [
  'sendMessages',
  'sendBytes',
  'receiveMessages',
  'receiveBytes',
] as const;
export const USER_QUOTAS = ['connections', ...RATE_QUOTAS] as const;

/** In a change, a missing member keeps its value. */
export const userInfo = body({
  /** Only in answers about one user: the user's tenant, without `given`. */
  bounds: maybe(tenantInfo),
  /** Client certificates with this name sign the user in. In a change, an empty name removes it. */
  certificateSubject: maybe(text),
  /** False if no signature can sign the user in. Otherwise answers leave this member out. */
  hasPassword: maybe(bool),
  /** The user has all rights within its tenant, and manages the users there. */
  isTenantAdmin: maybe(bool),
  /** Only in Gantry: a second password that is valid too, while clients change over. */
  otherPassword: maybe(text),
  password: maybe(text),
  /** Only in answers with `mayWithhold`. The keys are `password` and `otherPassword`. */
  passwordVersions: maybe(tableOf(whole)),
  /** In a change, a missing limit stays and 0 removes it. */
  quota: maybe(quota),
  /** In a change, an empty name takes the user out of its tenant. */
  tenant: maybe(text),
  /** `ISSUER:SUB` of the tokens that sign the user in. In a change, an empty text removes it. */
  tokenSubject: maybe(text),
  userStatus: maybe(text),
  userType: maybe(text),
  username: maybe(text),
});
export type UserInfo = BodyOf<typeof userInfo>;

export const userList = codec(listOf(userInfo));

const policyEntry = body({
  actions: listOf(text),
  decision: text,
  resource: text,
  sourceIps: maybe(listOf(text)),
});
export type PolicyEntry = BodyOf<typeof policyEntry>;

const policy = body({ entries: listOf(policyEntry), policyType: maybe(text) });
export type Policy = BodyOf<typeof policy>;

export const aclInfo = body({ policies: listOf(policy), subject: text });
export type AclInfo = BodyOf<typeof aclInfo>;

export const aclList = codec(listOf(aclInfo));

/** A user in the metadata journal and in `gantry-users.json`, so this is a disk format. */
export const storedUser = body({
  certificateSubject: maybe(text),
  isTenantAdmin: maybe(bool),
  otherPassword: maybe(text),
  password: text,
  policies: listOf(policy),
  quota: maybe(quota),
  tenant: maybe(text),
  tokenSubject: maybe(text),
  userStatus: text,
  userType: text,
  /** The version of each setting and rule; see `broker/users/versions.ts`. */
  versions: maybe(tableOf(whole)),
});
export type StoredUser = BodyOf<typeof storedUser>;

/** `deleted` is the version of the last deletion of a user of this name, or 0. */
const userState = body({ deleted: whole, user: maybe(storedUser) });
export type UserState = BodyOf<typeof userState>;

export const knownGroup = body({
  cluster: text,
  isForgotten: bool,
  keyId: maybe(text),
  version: whole,
});
export type KnownGroup = BodyOf<typeof knownGroup>;

export const brokerGroupList = codec(listOf(text));

/** What one broker group tells another. The next request repeats `process` and `position`. */
export const userChanges = body({
  brokerGroups: tableOf(knownGroup),
  groupsVersion: maybe(whole),
  hasMore: bool,
  /** The group began empty, so if it lacks a user, that says nothing about the user. */
  isNew: bool,
  /** The key with which the group stores passwords. */
  keyId: maybe(text),
  position: whole,
  process: text,
  states: tableOf(userState),
  tenants: maybe(tableOf(tenantEntry)),
});
export type UserChanges = BodyOf<typeof userChanges>;

const users = body({
  brokerGroups: maybe(tableOf(knownGroup)),
  deletedUsers: maybe(tableOf(whole)),
  tenants: maybe(tableOf(tenantEntry)),
  users: tableOf(storedUser),
});

/** The errors of this codec do not quote the text, which has passwords. */
export const userTable: typeof users = {
  ...users,
  decode(bytes) {
    try {
      return users.decode(bytes);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      throw new Failure(error.name, 'expected a table of users in JSON');
    }
  },
};
export type UserTable = BodyOf<typeof userTable>;
