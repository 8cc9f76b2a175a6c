/**
 * The fast path of END_TRANSACTION, for the one-way requests that clients send. It only reads the
 * header faster. Requests that must be refused are left to `handlers.ts`.
 */

import { type FastHandler, refusalOf, requestSeries } from '../../../network/remoting/mod.ts';
import {
  ACCESS_FIELDS,
  type HeaderScan,
  NamedFields,
  ONEWAY_FLAG,
  responseCodes,
} from '../../../protocol/mod.ts';
import type { HistogramSeries } from '../../../runtime/metrics/mod.ts';
import type { BrokerMeter } from '../../metrics.ts';
import { MessageReader } from '../../storing/message-reader.ts';
import { type EndParts, endTransaction } from './handlers.ts';

const FIELDS = {
  producerGroup: 0,
  tranStateTableOffset: 1,
  commitLogOffset: 2,
  commitOrRollback: 3,
  fromTransactionCheck: 4,
  bname: 5,
  msgId: 6,
  transactionId: 7,
} as const;
const IGNORED = ['topic', ...ACCESS_FIELDS];

export function fastEnd(parts: EndParts & { readonly metrics: BrokerMeter }): FastHandler {
  const { clock, config, metrics } = parts;
  const fields = new NamedFields([...Object.keys(FIELDS), ...IGNORED]);
  const reader = new MessageReader(parts.store);
  let times: HistogramSeries | undefined;
  return (scan, buffer, connection) => {
    if ((scan.flag & ONEWAY_FLAG) === 0 || !fields.find(scan, buffer)) return false;
    const header = readHeader(fields, scan, buffer);
    if (header.producerGroup === undefined) return false;
    const { brokerName } = config;
    if ((fields.text(scan, buffer, FIELDS.bname) ?? brokerName) !== brokerName) return false;
    const startMs = clock.monotonicMs();
    try {
      endTransaction(parts, header, reader, connection.userName);
    } catch (error) {
      if (refusalOf(error) === undefined) throw error;
      return false;
    }
    times ??= requestSeries(metrics, 'END_TRANSACTION', responseCodes.SUCCESS, { isOneway: true });
    times.observe(clock.monotonicMs() - startMs);
    return true;
  };
}

/** Reads the header. If an unusual value is misread, the slow path handles the request instead. */
function readHeader(fields: NamedFields, scan: HeaderScan, buffer: Buffer) {
  return {
    msgId: fields.text(scan, buffer, FIELDS.msgId),
    transactionId: fields.text(scan, buffer, FIELDS.transactionId),
    producerGroup: fields.text(scan, buffer, FIELDS.producerGroup),
    tranStateTableOffset: fields.number(scan, buffer, FIELDS.tranStateTableOffset),
    commitLogOffset: fields.number(scan, buffer, FIELDS.commitLogOffset),
    commitOrRollback: fields.number(scan, buffer, FIELDS.commitOrRollback),
    fromTransactionCheck: fields.text(scan, buffer, FIELDS.fromTransactionCheck) === 'true',
  };
}
