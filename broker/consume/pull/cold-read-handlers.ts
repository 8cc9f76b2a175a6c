/** Requests of operators about how much old data groups may read. */

import type { Handlers } from '../../../network/remoting/mod.ts';
import { coldReadInfo } from '../../../protocol/bodies/mod.ts';
import { type brokerRequests, Failure } from '../../../protocol/mod.ts';
import { parseProperties } from '../../../runtime/config/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { SubscriptionGroups } from '../../tables/groups/subscription-groups.ts';
import type { ColdReads } from './cold-reads.ts';

type Names =
  | 'UPDATE_COLD_DATA_FLOW_CTR_CONFIG'
  | 'REMOVE_COLD_DATA_FLOW_CTR_CONFIG'
  | 'GET_COLD_DATA_FLOW_CTR_INFO';

export interface ColdReadParts {
  readonly config: BrokerConfig;
  readonly groups: SubscriptionGroups;
  readonly coldReads: ColdReads;
}

export function coldReadHandlers({
  config,
  coldReads,
  groups,
}: ColdReadParts): Pick<Handlers<typeof brokerRequests>, Names> {
  return {
    UPDATE_COLD_DATA_FLOW_CTR_CONFIG: ({ body }) => {
      const limits = parseProperties(body.toString()).entries.map(({ key, value }) => {
        return [requireGroup(groups, key), requireBytes(key, value)] as const;
      });
      for (const [group, bytes] of limits) coldReads.limits.set(group, bytes);
      return {};
    },

    REMOVE_COLD_DATA_FLOW_CTR_CONFIG: ({ body }) => {
      coldReads.limits.delete(body.toString());
      return {};
    },

    GET_COLD_DATA_FLOW_CTR_INFO: () => {
      const readers = [...coldReads.readers].map(([group, { bytes, sinceMs, lastMs }]) => {
        const shown = { coldAcc: bytes, createTimeMills: sinceMs, lastColdReadTimeMills: lastMs };
        return [group, shown] as const;
      });
      const info = {
        cgColdReadThreshold: config.cgColdReadThreshold,
        configTable: coldReads.limits,
        globalAcc: coldReads.bytes,
        globalColdReadThreshold: config.globalColdReadThreshold,
        runtimeTable: new Map(readers),
      };
      return { body: coldReadInfo.encode(info) };
    },
  };
}

/** Refuses an unknown group. Its limit would stay forever, as only deleting a group removes it. */
function requireGroup(groups: SubscriptionGroups, name: string): string {
  if (groups.peek(name) !== undefined) return name;
  throw new Failure('GroupNotFound', `Cannot limit group "${name}": this broker does not know it`);
}

function requireBytes(group: string, text: string): number {
  const bytes = /^\d{1,15}$/.test(text) ? Number(text) : 0;
  if (bytes > 0) return bytes;
  throw new Failure(
    'InvalidParameter',
    `Cannot limit group "${group}": the limit is "${text}", expected a number of bytes above 0`,
  );
}
