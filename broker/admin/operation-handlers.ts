/** Requests of operators that concern the whole broker: settings, state, statistics, cleaning. */

import type { Handlers } from '../../network/remoting/mod.ts';
import {
  brokerStats,
  consumerOffsetTable,
  dataVersion,
  kvTable,
} from '../../protocol/bodies/mod.ts';
import { type brokerRequests, type Command, Failure } from '../../protocol/mod.ts';
import { changeSettings, formatAnswer, printConfig } from '../../runtime/config/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { RetentionStore } from '../../store/mod.ts';
import { type BrokerConfig, brokerSchema } from '../config.ts';
import { noVersion } from '../tables/files/data-version.ts';
import type { LargeBodies } from '../tables/files/large-bodies.ts';
import { pageOf } from '../tables/files/pages.ts';
import type { ConsumerOffsets } from '../tables/offsets/consumer-offsets.ts';
import { snapshotOfOffsets } from '../tables/offsets/offsets-snapshot.ts';
import type { Span, Statistics } from './statistics.ts';

type Names =
  | 'UPDATE_BROKER_CONFIG'
  | 'GET_BROKER_CONFIG'
  | 'GET_BROKER_RUNTIME_INFO'
  | 'GET_ALL_CONSUMER_OFFSET'
  | 'VIEW_BROKER_STATS_DATA'
  | 'CLEAN_EXPIRED_CONSUMEQUEUE'
  | 'CLEAN_UNUSED_TOPIC'
  | 'DELETE_EXPIRED_COMMITLOG'
  | 'SET_COMMITLOG_READ_MODE';

export interface OperationParts {
  readonly config: BrokerConfig;
  readonly offsets: ConsumerOffsets;
  readonly statistics: Statistics;
  readonly largeBodies: LargeBodies;
  readonly info: () => Readonly<Record<string, string>>;
  readonly lacksServerIdentity: (command: Command) => boolean;
  readonly onConfigChanged: (names: readonly string[]) => void;
  readonly store: RetentionStore;
  readonly removeUnusedTopics: () => void;
  readonly runtime: Runtime;
  readonly configFile: string | undefined;
  readonly overridden?: ReadonlySet<string> | undefined;
}

/** Whether each `READ_AHEAD_MODE` reads ahead. The numbers come from the system call `madvise`. */
const READ_AHEAD = new Map([
  [0, true],
  [1, false],
]);
const PROTECTED = ['configBlackList', 'brokerConfigPath', 'rocketmqHome'];

export function operationHandlers(
  parts: OperationParts,
): Pick<Handlers<typeof brokerRequests>, Names> {
  const { config, offsets, statistics, store, largeBodies } = parts;
  return {
    UPDATE_BROKER_CONFIG: ({ body, command }) => {
      changeConfig(parts, body.toString(), !parts.lacksServerIdentity(command));
      return {};
    },

    GET_BROKER_CONFIG: () => ({
      header: { version: dataVersion.encode(noVersion).toString() },
      body: Buffer.from(formatAnswer(printConfig(brokerSchema, config))),
    }),

    GET_BROKER_RUNTIME_INFO: () => ({
      body: kvTable.encode({ table: new Map(Object.entries(parts.info())) }),
    }),

    GET_ALL_CONSUMER_OFFSET: async ({ header }) => {
      const whole = offsets.toBody();
      const all = whole.offsetTable;
      const entries = pageOf(all, header.offsetSeq, header.maxOffsetNum);
      const totalOffsetNum = entries === all ? undefined : all.size;
      const table = { ...whole, offsetTable: snapshotOfOffsets(entries) };
      return {
        header: { totalOffsetNum },
        body: await largeBodies.join(consumerOffsetTable.encodeInParts(table, 'legacy')),
      };
    },

    VIEW_BROKER_STATS_DATA: ({ header: { statsName, statsKey } }) => {
      if (!statistics.knows(statsName, statsKey)) {
        throw new Failure('InternalError', `The stats ${statsName} ${statsKey} not exist`);
      }
      const rateOf = (span: Span) => {
        const rate = statistics.rate(statsName, statsKey, span);
        return { sum: rate?.sum ?? 0, tps: rate?.perSecond ?? 0, avgpt: 0 };
      };
      const answer = {
        statsMinute: rateOf('minute'),
        statsHour: rateOf('hour'),
        statsDay: rateOf('day'),
      };
      return { body: brokerStats.encode(answer) };
    },

    CLEAN_EXPIRED_CONSUMEQUEUE: () => {
      store.clean(true);
      return {};
    },
    CLEAN_UNUSED_TOPIC: () => {
      parts.removeUnusedTopics();
      return {};
    },
    DELETE_EXPIRED_COMMITLOG: () => {
      store.clean(true);
      return {};
    },

    SET_COMMITLOG_READ_MODE: ({ header: { READ_AHEAD_MODE: mode } }) => {
      const isAhead = READ_AHEAD.get(mode);
      if (isAhead === undefined) {
        const reason = `READ_AHEAD_MODE is ${mode}, expected 0 (ahead) or 1 (not ahead)`;
        throw new Failure('InvalidParameter', `Cannot set how the commit log is read: ${reason}`);
      }
      changeConfig(parts, `dataReadAheadEnable=${isAhead}`);
      return { remark: `set commitlog readahead mode success, mode: ${mode}` };
    },
  };
}

function changeConfig(parts: OperationParts, text: string, isFromServer = false): void {
  const { config, configFile: file, overridden, runtime, onConfigChanged } = parts;
  const { disk, log } = runtime;
  const blackList = [...PROTECTED, ...config.configBlackList.split(';')];
  const place = { disk, log, file, overridden, blackList, isFromServer };
  const outcome = changeSettings(brokerSchema, config, text, place);
  if ('refused' in outcome) throw new Failure(outcome.refused, outcome.message);
  if (outcome.changed.length > 0) onConfigChanged(outcome.changed);
}
