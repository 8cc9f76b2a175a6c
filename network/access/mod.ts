export { findAccount, findListRefusal } from './account.ts';
export { type AddressRange, isInRanges, parseRange } from './address-range.ts';
export { type AuditParts, accessMetrics, showAccessMetrics } from './audit.ts';
export { configuredAccess, isChangeOfServer, serversOnlyAccess } from './configured-access.ts';
export { ConfiguredUsers, ownCredentialsOf } from './configured-users.ts';
export { ConnectionQuota, type CountedConnection } from './connection-quota.ts';
export { FastCheck, signingKeysOf } from './fast-check.ts';
export {
  findRuleOf,
  isBoundByRules,
  isEverPermitted,
  isOpenToAll,
  waitMsMaxOf,
  whyNoRule,
} from './guard.ts';
export { needsOf, type RetryOwnersPort, topicNeed } from './needs.ts';
export { findNameOfPerson, formatPerson } from './person.ts';
export { ReadAudit, type ReadRanges, showRanges, widenRange } from './read-audit.ts';
export {
  clientFieldsOf,
  findAdministered,
  RemotingGuard,
} from './remoting-guard.ts';
export { hasRole, type KnownUser, mayReadPasswords } from './roles.ts';
export {
  choose,
  findRule,
  hasHadRules,
  type Need,
  needOf,
  policyTypeOf,
  resourceOf,
  rulesOf,
} from './rules.ts';
export { listOf, proxySendersOf } from './settings.ts';
export { Expiry } from './sign-in/expiry.ts';
export { FailedSignIns, sourceOf } from './sign-in/failed-sign-ins.ts';
export {
  isUsablePassword,
  isWithheld,
  makeUnusablePassword,
  makeWithheldPassword,
  passwordsOf,
} from './sign-in/passwords.ts';
export type { Claim, SignIn } from './sign-in/sign-in.ts';
export { Tokens, whyNoIssuer } from './sign-in/tokens.ts';
export {
  describeBounds,
  GRANT_ACTIONS,
  indexOwners,
  ownedPartOf,
  ownsName,
  startsOfNames,
  whyOutside,
  withinTenant,
} from './tenant-bounds.ts';
