/** Users and their access rules. The names of choices are texts, so that a wrong one is refused. */
import { type BodyOf, body, codec, listOf, maybe, tableOf, text } from '../codecs/body.ts';

/** In a change, a missing member keeps its value. */
export const userInfo = body({
  /** Only in Gantry: a second password that is valid too, while clients change over. */
  otherPassword: maybe(text),
  password: maybe(text),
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
  otherPassword: maybe(text),
  password: text,
  policies: listOf(policy),
  userStatus: text,
  userType: text,
});
export type StoredUser = BodyOf<typeof storedUser>;

export const userTable = body({ users: tableOf(storedUser) });
export type UserTable = BodyOf<typeof userTable>;
