/** The requests of a producer of transactions. It commits those whose name begins with "committed". */

import type { Outgoing } from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  type Command,
  clientRequests,
  responseCodes,
  SYS_FLAG,
} from '../../../protocol/mod.ts';
import type { GroupClient } from './group-client.ts';

export interface Half {
  readonly producerGroup: string;
  readonly msgId: string;
  readonly tranStateTableOffset: number;
  readonly commitLogOffset: number;
}

export function heartbeatOf(groupName: string): string {
  return JSON.stringify({ clientID: groupName, producerDataSet: [{ groupName }] });
}

export async function begin(
  client: GroupClient,
  { producerGroup, topic }: { readonly producerGroup: string; readonly topic: string },
  msgId: string,
): Promise<Half | undefined> {
  const properties = Object.entries({ TRAN_MSG: true, PGROUP: producerGroup, UNIQ_KEY: msgId })
    .map(([name, value]) => `${name}\u0001${value}\u0002`)
    .join('');
  const answer = await client.attemptSend(topic, msgId, {
    properties,
    sysFlag: SYS_FLAG.transactionPrepared,
    bornTimestamp: client.runtime.clock.wallMs(),
  });
  if (answer === undefined) return undefined;
  const { msgId: offsetId = '', queueOffset } = answer.fields;
  const commitLogOffset = Number.parseInt(offsetId.slice(-16), 16);
  return { msgId, producerGroup, tranStateTableOffset: Number(queueOffset), commitLogOffset };
}

export function answerCheck(
  client: GroupClient,
  producerGroup: string,
  { code, fields }: Command,
): void {
  if (code !== clientRequests.CHECK_TRANSACTION_STATE.code) return;
  const { commitLogOffset, msgId = '', tranStateTableOffset } = fields;
  const place = {
    tranStateTableOffset: Number(tranStateTableOffset),
    commitLogOffset: Number(commitLogOffset),
  };
  client.notify(endOf({ msgId, producerGroup, ...place }, true));
}

/** As a proxy does it: with an answer, and again at the next broker. */
export async function endForGood(client: GroupClient, half: Half): Promise<boolean> {
  for (let attempt = 0; attempt < 3; attempt++) {
    const answer = await client.call(endOf(half, false)).catch(() => undefined);
    if (answer?.code === responseCodes.SUCCESS) return true;
    await client.changeBroker();
  }
  return false;
}

export function endOf(half: Half, fromTransactionCheck: boolean): Outgoing {
  const { code, request } = brokerRequests.END_TRANSACTION;
  const commitOrRollback = half.msgId.startsWith('committed')
    ? SYS_FLAG.transactionCommit
    : SYS_FLAG.transactionRollback;
  const decision = { commitOrRollback, fromTransactionCheck };
  return { code, fields: request.encode({ ...half, ...decision }) };
}
