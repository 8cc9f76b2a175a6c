/** Tracks a message: its state in each consumer group of its topic. */

import type { Connection } from '../connection.ts';
import { groupsOfMessage } from '../groups/topic-groups.ts';
import { lookUpCluster, readWaitingCopies } from './copies.ts';
import { type Delivery, readDelivery } from './delivery.ts';
import { type MessageLookup, requireMessages } from './search.ts';

export interface MessageTrack {
  readonly group: string;
  readonly brokerName: string;
  readonly queueId: number;
  readonly queueOffset: number;
  readonly delivery: Delivery;
}

const GROUPS_AT_ONCE = 16;

/** One entry for each stored copy of the message and each group of its topic. */
export async function trackMessage(
  connection: Connection,
  lookup: MessageLookup,
): Promise<MessageTrack[]> {
  const cluster = await lookUpCluster(connection);
  const tracks: MessageTrack[] = [];
  for (const message of await requireMessages(connection, lookup)) {
    const { brokerName, queueId, queueOffset } = message;
    const master = cluster.masters.find((one) => one.brokerName === brokerName);
    if (master === undefined) continue;
    const waiting = await readWaitingCopies(connection, cluster, message);
    const groups = await groupsOfMessage(connection, master, message);
    const found = await askGroups(connection, groups, async (group) => {
      const { delivery } = await readDelivery(connection, {
        master,
        cluster,
        message,
        group,
        waiting,
      });
      return { group, brokerName, queueId, queueOffset, delivery };
    });
    tracks.push(...found);
  }
  return tracks;
}

export async function askGroups<T>(
  { onProgress }: Connection,
  groups: readonly string[],
  question: (group: string) => Promise<T>,
): Promise<T[]> {
  const answers: T[] = [];
  for (let at = 0; at < groups.length; at += GROUPS_AT_ONCE) {
    onProgress(`Asking for ${groups[at]}`);
    answers.push(...(await Promise.all(groups.slice(at, at + GROUPS_AT_ONCE).map(question))));
  }
  return answers;
}
