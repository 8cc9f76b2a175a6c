/** How long requests take: one histogram with RocketMQ's name and labels, for every kind of server. */

import { isOneway, responseCodeName, responseCodes } from '../../protocol/mod.ts';
import { type HistogramSeries, histogram, type Meter } from '../../runtime/metrics/mod.ts';
import type { DispatchHooks } from './dispatcher.ts';

export const requestMetrics = {
  rocketmq_rpc_latency_milliseconds: histogram(
    'Time from a request to its answer.',
    [1, 3, 5, 7, 10, 100, 1000, 2000, 3000],
    ['protocol_type', 'request_code', 'response_code', 'is_long_polling', 'result'],
  ),
} as const;

export function timeRequests(
  shown: Meter<typeof requestMetrics>,
): NonNullable<DispatchHooks['onDone']> {
  return (name, code, durationMs, command) => {
    requestSeries(shown, name, code, { isOneway: isOneway(command) }).observe(durationMs);
  };
}

export interface RequestKind {
  readonly isOneway?: boolean;
  /** Whether the request was held until an event or its timeout, like a long poll. */
  readonly hasWaited?: boolean;
}

/**
 * Returns the histogram series for a request name and response code. A server caches the series to time
 * requests that bypass the dispatcher.
 */
export function requestSeries(
  shown: Meter<typeof requestMetrics>,
  name: string,
  code: number,
  { isOneway: isUnanswered = false, hasWaited = false }: RequestKind = {},
): HistogramSeries {
  const answered = code === responseCodes.SYSTEM_ERROR ? 'process_request_failed' : 'success';
  return shown.rocketmq_rpc_latency_milliseconds.labelled({
    protocol_type: 'remoting',
    request_code: name.toLowerCase(),
    response_code: responseCodeName(code).toLowerCase(),
    is_long_polling: String(hasWaited),
    result: isUnanswered ? 'oneway' : answered,
  });
}
