/**
 * The lite topics that a client has subscribed to through this proxy. Brokers keep subscriptions only
 * in memory, and clients repeat them every 30 seconds. With this copy a new master gets them at once.
 */

import type { RemotingClient } from '../../network/remoting/mod.ts';
import { type LiteSubscription, liteSubscriptions } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';

/** The copy expires after three missed repeats. The client then probably uses another proxy. */
const CURRENT_MS = 95_000;

export class LiteCopy {
  readonly group: string;
  readonly topic: string;
  liteTopics = new Set<string>();
  changedMs = 0;

  constructor(group: string, topic: string) {
    this.group = group;
    this.topic = topic;
  }

  isCurrent(group: string, topic: string, nowMs: number): boolean {
    return group === this.group && topic === this.topic && nowMs - this.changedMs < CURRENT_MS;
  }
}

export function sendSubscription(
  remoting: RemotingClient,
  address: string,
  change: Omit<LiteSubscription, 'version'>,
  fields: Readonly<Record<string, string>> | undefined,
): Promise<unknown> {
  const body = liteSubscriptions.encode({ subscriptionSet: [{ ...change, version: 0 }] });
  const request = { header: {}, body, fields, what: 'change the lite subscription' };
  return remoting.request(address, brokerRequests.LITE_SUBSCRIPTION_CTL, request);
}
