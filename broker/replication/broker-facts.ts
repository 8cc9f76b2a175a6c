/** What another broker says about its log and disks. RocketMQ and all versions of Gantry answer. */
import { kvTable } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import type { RemotingClient } from '../../remoting/mod.ts';
import type { Address } from '../../runtime/mod.ts';

export async function askForFacts(
  client: RemotingClient,
  broker: Address | string,
): Promise<ReadonlyMap<string, string>> {
  const { GET_BROKER_RUNTIME_INFO: row } = brokerRequests;
  const { body } = await client.request(broker, row, { header: {} });
  return kvTable.decode(body).table;
}
