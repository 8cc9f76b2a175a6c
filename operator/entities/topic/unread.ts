/** A deleted `Topic` keeps its topic while messages are unread, unless a person gives them up. */
import type { TopicSettings } from '../../admin/mod.ts';
import type { Context } from '../../kube/mod.ts';
import { approvalCommand, isApproved } from '../../workloads/core/approvals.ts';
import type { Seen } from '../core/observe.ts';
import { isEnding } from '../core/removal.ts';
import { whyForeign } from '../core/scope.ts';
import { unreadOf } from './closed-queues.ts';
import { contentsOf, type LiveTopic } from './observe.ts';

const NAMED_MAX = 5;

export async function withUnread(
  { kind, metadata }: LiveTopic,
  topic: string,
  seen: Seen<TopicSettings>,
  context: Context,
): Promise<Seen<TopicSettings>> {
  const { observed, scope } = seen;
  const step = `delete-${metadata.uid.slice(0, 8)}`;
  const isDeleted = isEnding(observed) && observed.isRetained !== true;
  if (!isDeleted || isApproved(step, metadata)) return seen;
  const holders = observed.brokers.filter(({ found }) => found !== 'none');
  const contents = await contentsOf(holders, topic, context);
  const isShown = (group: string) => whyForeign(scope, group) === undefined;
  const present = [...contents].filter(([, found]) => found !== 'none');
  const unread = present.flatMap(([broker]) => unreadOf(broker, 0, contents, isShown));
  if (unread.length === 0) return seen;
  const named = [...unread.slice(0, NAMED_MAX), ...(unread.length > NAMED_MAX ? ['…'] : [])];
  const command = approvalCommand(step, metadata, kind);
  const kept = `it is deleted when all is read: ${named.join('; ')}. To delete it now, run ${command}. To keep it, set deletionPolicy: Retain`;
  return { ...seen, observed: { ...observed, kept } };
}
