/**
 * Requests about RocksDB, in which RocketMQ can keep settings, consume queues and timers. Gantry keeps
 * all of these in plain files, so there is nothing to check, to export or to switch.
 */

import type { Handlers } from '../../network/remoting/mod.ts';
import { rocksDbProgress } from '../../protocol/bodies/mod.ts';
import { type brokerRequests, Failure } from '../../protocol/mod.ts';
import type { BrokerConfig } from '../config.ts';

type Names =
  'CHECK_ROCKSDB_CQ_WRITE_PROGRESS' | 'EXPORT_ROCKSDB_CONFIG_TO_JSON' | 'SWITCH_TIMER_ENGINE';

/** RocketMQ's status of a check that could not be made. */
const CHECK_ERROR = 3;
const EXPORTED = ['topics', 'subscriptionGroups', 'consumerOffsets'];

export function rocksDbHandlers({
  config,
}: {
  readonly config: BrokerConfig;
}): Pick<Handlers<typeof brokerRequests>, Names> {
  return {
    CHECK_ROCKSDB_CQ_WRITE_PROGRESS: () => {
      const checkResult = 'nothing to check: the consume queues are files, without RocksDB';
      return { body: rocksDbProgress.encode({ checkResult, checkStatus: CHECK_ERROR }) };
    },

    EXPORT_ROCKSDB_CONFIG_TO_JSON: ({ header: { configType } }) => {
      const unknown = configType.split(';').find((type) => type !== '' && !EXPORTED.includes(type));
      if (unknown !== undefined) {
        const reason = `"${unknown}" is unknown, expected ${EXPORTED.join(', ')}`;
        throw new Failure('InvalidParameter', `Cannot export settings: ${reason}`);
      }
      return { remark: `they are in JSON already: ${config.storePathRootDir}/config` };
    },

    SWITCH_TIMER_ENGINE: ({ header: { E_T: engine = '' } }) => {
      if (config.timerWheelEnable && engine === 'F') return {};
      const reason = config.timerWheelEnable
        ? `the engine is "${engine}", expected F: timers are in files, without RocksDB`
        : 'timerWheelEnable is false';
      throw new Failure('InvalidParameter', `Cannot switch the timer engine: ${reason}`);
    },
  };
}
