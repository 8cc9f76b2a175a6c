/**
 * The roles, lowest first. A viewer sees everything except message bodies, and a reader sees bodies
 * too. An operator changes topics, groups and messages. An admin also changes brokers and their users.
 */

export const ROLES = ['viewer', 'reader', 'operator', 'admin'] as const;

export type Role = (typeof ROLES)[number];

/** The ways to use a topic that was granted to the person's tenant: read, consume or send. */
export type TopicUse = 'Get' | 'Sub' | 'Pub';

export interface GrantedTopic {
  readonly topic: string;
  readonly actions: readonly string[];
}

/** Whether a grant allows the use. The right to consume a topic includes the right to read it. */
export function allowsUse({ actions }: GrantedTopic, use: TopicUse): boolean {
  return actions.includes(use) || (use === 'Get' && actions.includes('Sub'));
}
