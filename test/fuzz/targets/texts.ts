/** Small formats: ids, handles, addresses, times, traces, and the ACL file of RocketMQ. */

import { usersOfPlainAcl } from '../../../admin/users/plain-acl.ts';
import { parseTime } from '../../../broker/storing/times.ts';
import { parseAttributes } from '../../../broker/tables/topics/attributes.ts';
import { parseTime as parseTypedTime } from '../../../cli/admin/times.ts';
import { parseTrace } from '../../../client/messages/trace-records.ts';
import { parseRange } from '../../../network/access/address-range.ts';
import { readList } from '../../../network/remoting/discovery/address-server.ts';
import { settingLines } from '../../../protocol/bodies/mod.ts';
import {
  decodeHandle,
  decodeLastKey,
  Failure,
  formatIp,
  parseIp,
  parseOffsetMessageId,
  parsePopHandle,
  splitLiteQueue,
} from '../../../protocol/mod.ts';
import { StatusError } from '../../../proxy/api/status.ts';
import { parseTransactionId } from '../../../proxy/api/transaction-id.ts';
import { parseReceiptHandle } from '../../../proxy/receiving/receipt-handle.ts';
import { parseLabels } from '../../../runtime/metrics/mod.ts';
import { NetworkError, parseAddress, splitAddresses } from '../../../runtime/mod.ts';
import { type Parsers, textParser } from '../parser.ts';

const HANDLE = '100 1700000000000 60000 3 0 broker-a 2 101';
const account = {
  accessKey: 'a',
  secretKey: 'b',
  admin: 'no',
  defaultTopicPerm: 'PUB',
  topicPerms: ['T=SUB'],
  groupPerms: ['g=DENY'],
};

export const parsers: Parsers = {
  messageId: textParser(parseOffsetMessageId, ['0A'.repeat(16), '0a'.repeat(28)], Failure),
  recallHandle: textParser(
    (text) => decodeHandle(Buffer.from(text).toString('base64url')),
    ['v1 T a 1700 key'],
    Failure,
  ),
  popHandle: textParser(parsePopHandle, [HANDLE], Failure),
  receiptHandle: textParser(
    (text) => parseReceiptHandle('g', 'T', text),
    [`${HANDLE} 7 lite`],
    StatusError,
  ),
  transactionId: textParser(parseTransactionId, ['1:2:broker-a'], StatusError),
  lastKey: textParser(decodeLastKey, ['3600000@T@K@key@0A@7'], Failure),
  liteQueue: textParser(splitLiteQueue, ['%LMQ%$T$a']),
  ip: textParser(
    (text) => formatIp(parseIp(text)),
    ['::ffff:192.0.2.1', '2001:db8::1%a\n'],
    Failure,
  ),
  range: textParser(parseRange, ['192.0.2.0/24', '2001:db8::/32']),
  addresses: textParser(
    (text) => splitAddresses(text).map(parseAddress),
    ['a:1;[::1]:2, 2001:db8::1:3'],
  ),
  addressServer: textParser(readList, [' a:1;b:2\r\nc:3'], NetworkError),
  time: textParser(
    (text) => [parseTime(text), parseTypedTime(text, 'UTC')],
    ['2030-01-31T12:00:00.5+01:00', '2030-01-31 12:00', '1700000000000'],
  ),
  pairs: textParser(
    (text) => [parseAttributes(text), parseLabels(text), settingLines.decode(Buffer.from(text))],
    ['+a=b,-c,d:e\nf=g'],
  ),
  trace: {
    samples: ['Pub', 'SubBefore', 'SubAfter', 'EndTransaction', 'Recall'].map(
      (kind) => `${kind}${'\u00011'.repeat(13)}\u0002`,
    ),
    refusals: [],
    read: parseTrace,
  },
  plainAcl: textParser(
    (text) => usersOfPlainAcl(JSON.parse(text)),
    [JSON.stringify({ globalWhiteRemoteAddresses: ['*'], accounts: [account] })],
    Failure,
    SyntaxError,
  ),
};
