/** Gives a slave's progress to the master that it follows. */

import { RemoteRefusal, type RemotingClient } from '../../../network/remoting/mod.ts';
import { type SlaveProgress, slaveProgress } from '../../../protocol/bodies/mod.ts';
import { brokerRequests, halvesOf, responseCodes } from '../../../protocol/mod.ts';
import { NetworkError } from '../../../runtime/mod.ts';
import type { FollowedMaster } from '../../replication/configured-roles.ts';

const COMMITS_A_REQUEST = 10_000;

type Client = Pick<RemotingClient, 'request'>;

/** Resolves with false if a retry is needed. `journalOffset` is the slave's position in the journal. */
export async function handOverProgress(
  client: Client,
  master: FollowedMaster & { readonly journalOffset: number },
  progress: SlaveProgress,
  onOtherProcess: (startMs: number) => void,
): Promise<boolean> {
  const { address, journalOffset, startMs } = master;
  try {
    if (startMs === undefined) {
      await commitEach(client, master, progress);
      return true;
    }
    for (const part of partsOf(progress)) {
      const { header } = await client.request(address, brokerRequests.TAKE_SLAVE_PROGRESS, {
        header: { startMs, journalOffset },
        body: slaveProgress.encode(part),
      });
      if (header.startMs === master.startMs) continue;
      // The master has restarted since the slave compared its own log with the master's log.
      onOtherProcess(header.startMs);
      return false;
    }
    return true;
  } catch (error) {
    if (error instanceof NetworkError || error instanceof RemoteRefusal) return false;
    throw error;
  }
}

function partsOf({ commits, escaped }: SlaveProgress): SlaveProgress[] {
  const length = Math.max(1, Math.ceil(commits.length / COMMITS_A_REQUEST));
  return Array.from({ length }, (_, index) => ({
    commits: commits.slice(index * COMMITS_A_REQUEST, (index + 1) * COMMITS_A_REQUEST),
    escaped: index === 0 ? escaped : undefined,
  }));
}

async function commitEach(
  client: Client,
  { address }: FollowedMaster,
  { commits }: SlaveProgress,
): Promise<void> {
  // A RocketMQ master knows only ordinary commits. So the slave commits each
  // offset like a consumer, unless the master has changed that offset meanwhile.
  const { QUERY_NOT_FOUND, SUBSCRIPTION_GROUP_NOT_EXIST, TOPIC_NOT_EXIST } = responseCodes;
  for (const { key, masterOffset, offset, queueId } of commits) {
    const [topic, consumerGroup] = halvesOf(key);
    const place = { topic, consumerGroup, queueId };
    const { code, header } = await client.request(address, brokerRequests.QUERY_CONSUMER_OFFSET, {
      header: { ...place, setZeroIfNotFound: false },
      outcomes: [QUERY_NOT_FOUND],
    });
    if ((code === QUERY_NOT_FOUND ? undefined : header.offset) !== masterOffset) continue;
    await client.request(address, brokerRequests.UPDATE_CONSUMER_OFFSET, {
      header: { ...place, commitOffset: offset },
      outcomes: [SUBSCRIPTION_GROUP_NOT_EXIST, TOPIC_NOT_EXIST],
    });
  }
}
