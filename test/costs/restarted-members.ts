/** Restarts members of a consumer group one after the other, and counts what the notices cause. */

import { RemotingClient } from '../../network/remoting/mod.ts';
import { consumerIdList, heartbeatData } from '../../protocol/bodies/mod.ts';
import { brokerRequests, type Command, clientRequests } from '../../protocol/mod.ts';
import { assert, type Runtime, sleep } from '../../runtime/mod.ts';
import { BROKER_AT, withBroker } from '../fakes/broker-world.ts';

const GROUP = 'consumers';
const DAY_MS = 86_400_000;
/** Longer than a client waits until it rebalances by itself. */
const SETTLE_MS = 21_000;

export interface Restarts {
  readonly members: number;
  readonly restarts: number;
  /** The time from one change to the next. A restart is two changes. */
  readonly stepMs: number;
  /** How long the group has been unchanged before. */
  readonly quietMs?: number;
}

export interface RestartCosts {
  readonly notices: number;
  /** The size of the lists of members, if each notice makes its member ask for one. */
  readonly listBytes: number;
  /** For each change, how long a member that stays has waited for the next notice; or infinity. */
  readonly delaysMs: readonly number[];
}

export function restartMembers(plan: Restarts): Promise<RestartCosts> {
  const { members, quietMs = SETTLE_MS, restarts, stepMs } = plan;
  return withBroker(
    ['channelExpiredTimeout=86400000', 'serverChannelMaxIdleTimeSeconds=0'],
    async ({ ask, runtime }) => {
      const { clock } = runtime;
      const toldMs: number[] = [];
      const changedMs: number[] = [];
      let [notices, joined] = [0, 0];
      const join = () => {
        const isWitness = joined === members - 1;
        return joinGroup(runtime, joined++, () => {
          notices++;
          if (isWitness) toldMs.push(clock.monotonicMs());
        });
      };
      const clients = await Promise.all(Array.from({ length: members }, join));
      await sleep(clock, quietMs);
      notices = 0;
      for (const client of clients.slice(0, restarts)) {
        changedMs.push(clock.monotonicMs());
        await client.close();
        await sleep(clock, stepMs);
        changedMs.push(clock.monotonicMs());
        clients.push(await join());
        await sleep(clock, stepMs);
      }
      await sleep(clock, SETTLE_MS);
      const { body } = await ask('GET_CONSUMER_LIST_BY_GROUP', { consumerGroup: GROUP });
      assert(consumerIdList.decode(body).consumerIdList.length === members, 'all members to stay');
      const delaysMs = changedMs.map((at) => (toldMs.find((told) => told >= at) ?? Infinity) - at);
      const costs = { notices, listBytes: notices * body.length, delaysMs };
      await Promise.all(clients.map((client) => client.close()));
      return costs;
    },
  );
}

async function joinGroup(runtime: Runtime, index: number, onNotice: () => void) {
  const onRequest = ({ code }: Command): void => {
    if (code === clientRequests.NOTIFY_CONSUMER_IDS_CHANGED.code) onNotice();
  };
  const client = new RemotingClient(runtime, { onRequest, callTimeoutMs: 60_000, idleMs: DAY_MS });
  const consumer = { groupName: GROUP, messageModel: 'CLUSTERING' };
  const clientID = `10.${100 + (index >> 8)}.0.${index & 255}@DEFAULT`;
  const heartbeat = Buffer.from(JSON.stringify({ clientID, consumerDataSet: [consumer] }));
  const body = heartbeatData.encode(heartbeatData.decode(heartbeat));
  await client.request(BROKER_AT, brokerRequests.HEART_BEAT, { header: {}, body });
  return client;
}
