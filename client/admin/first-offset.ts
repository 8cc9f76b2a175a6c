/** Commits an offset that an administrator has chosen. It is taken, or the call fails. */
import { brokerRequests } from '../../protocol/mod.ts';
import { type CallOptions, RemoteRefusal } from '../../remoting/mod.ts';
import type { CommittedOffset } from './direct-answers.ts';
import type { Calls } from './direct-calls.ts';

const { GET_MIN_OFFSET, GET_SUBSCRIPTIONGROUP_CONFIG, UPDATE_CONSUMER_OFFSET } = brokerRequests;

export async function commitFirstOffset(
  calls: Calls,
  broker: string,
  { group, offset, queueId, topic }: CommittedOffset,
  limits: CallOptions,
): Promise<void> {
  const what = `set the offset of group "${group}"`;
  await calls.ask(broker, GET_SUBSCRIPTIONGROUP_CONFIG, { header: { group }, what, ...limits });
  const header = { consumerGroup: group, topic, queueId, commitOffset: offset };
  const commit = () => calls.ask(broker, UPDATE_CONSUMER_OFFSET, { header, what, ...limits });
  // A broker that does not take the offset answers with success and a remark.
  if ((await commit()).remark === '') return;
  // After a loss, it takes any offset from a connection that has asked for the start of the queue.
  await calls.ask(broker, GET_MIN_OFFSET, { header: { topic, queueId }, what, ...limits });
  const { command, remark } = await commit();
  if (remark !== '') throw new RemoteRefusal(what, command);
}
