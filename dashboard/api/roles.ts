/**
 * The roles, lowest first. A viewer sees everything but the bodies of messages, and a reader these
 * too. An operator changes topics, groups and messages; an admin also brokers and their users.
 */

export const ROLES = ['viewer', 'reader', 'operator', 'admin'] as const;

export type Role = (typeof ROLES)[number];
