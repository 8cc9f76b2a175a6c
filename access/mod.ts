export { type AuditParts, accessMetrics, showAccessMetrics } from './audit.ts';
export { ConfiguredUsers, ownCredentialsOf } from './configured-users.ts';
export { ConnectionQuota, type CountedConnection } from './connection-quota.ts';
export { FastCheck } from './fast-check.ts';
export { topicNeed } from './needs.ts';
export { clientFieldsOf, configuredAccess, RemotingGuard } from './remoting-guard.ts';
export { type KnownUser, mayReadPasswords } from './roles.ts';
export { choose, findRule, type Need, needOf, policyTypeOf, resourceOf, rulesOf } from './rules.ts';
export { proxySendersOf } from './settings.ts';
