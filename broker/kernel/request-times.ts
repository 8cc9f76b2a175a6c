/**
 * How long requests take, from arrival to answer. Sends and pulls are answered after their handlers
 * have returned, so the code that answers them reports their times.
 */

import { type DispatchHooks, requestSeries, timeRequests } from '../../network/remoting/mod.ts';
import {
  brokerRequests,
  type Handling,
  isOneway,
  isSystemTopic,
  responseCodes,
} from '../../protocol/mod.ts';
import type { HistogramSeries } from '../../runtime/metrics/mod.ts';
import type { BrokerMeter } from '../metrics.ts';
import type { OnAnswered } from '../storing/acknowledgements.ts';

export function timeSends(metrics: BrokerMeter): OnAnswered {
  const seriesOf = remembered((code, isBatch) =>
    requestSeries(metrics, isBatch ? 'SEND_BATCH_MESSAGE' : 'SEND_MESSAGE_V2', code),
  );
  return (code, isBatch, durationMs, count) => {
    seriesOf(code, isBatch).observeMany(durationMs, count);
  };
}

/** A dispatcher hook that times all requests, except sends and pulls that are answered later. */
export function timeOthers(metrics: BrokerMeter): NonNullable<DispatchHooks['onDone']> {
  const time = timeRequests(metrics);
  const rows: Readonly<Record<string, { readonly handling: Handling }>> = brokerRequests;
  return (name, code, durationMs, command) => {
    const timing = rows[name]?.handling.timing;
    const isSend = timing === 'send';
    if (isSend) metrics.gantry_slow_sends_total.labelled().add(1);
    const isAnsweredLater = code === responseCodes.SUCCESS && !isOneway(command);
    if (timing === 'poll') {
      // Such a request counts as long polling whenever it may wait.
      const hasWaited = command.fields['pollTime'] !== '0';
      requestSeries(metrics, name, code, { hasWaited }).observe(durationMs);
    } else if (!isAnsweredLater || !(isSend || timing === 'pull')) {
      time(name, code, durationMs, command);
    }
    const invocation_status = code === responseCodes.SUCCESS ? 'success' : 'failure';
    if (timing === 'topicCreation') {
      const is_system = String(isSystemTopic(command.fields['topic'] ?? ''));
      metrics.rocketmq_topic_create_execution_time_milliseconds
        .labelled({ invocation_status, is_system })
        .observe(durationMs);
    } else if (timing === 'groupCreation') {
      metrics.rocketmq_consumer_group_create_execution_time_milliseconds
        .labelled({ invocation_status })
        .observe(durationMs);
    }
  };
}

type SeriesOf = (code: number, flag: boolean) => HistogramSeries;

/** Caches each series, because a lookup by labels takes longer than many requests do. */
export function remembered(find: SeriesOf): SeriesOf {
  const known = new Map<number, HistogramSeries>();
  return (code, flag) => {
    const key = 2 * code + (flag ? 1 : 0);
    let series = known.get(key);
    if (series === undefined) {
      series = find(code, flag);
      known.set(key, series);
    }
    return series;
  };
}
