/**
 * The roles, lowest first. A viewer sees everything but message bodies; a reader sees bodies too. An
 * operator changes topics, groups and messages; an admin also changes brokers and their users.
 */

export const ROLES = ['viewer', 'reader', 'operator', 'admin'] as const;

export type Role = (typeof ROLES)[number];

/** What a person does with a topic that was granted to their tenant: read, consume or send. */
export type TopicUse = 'Get' | 'Sub' | 'Pub';

export interface GrantedTopic {
  readonly topic: string;
  readonly actions: readonly string[];
}

/** Whoever may consume a topic may also read it. */
export function allowsUse({ actions }: GrantedTopic, use: TopicUse): boolean {
  return actions.includes(use) || (use === 'Get' && actions.includes('Sub'));
}
