/** `gantry admin message track`. */
import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import { showText } from '../../../runtime/mod.ts';
import { rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { showTime, showTimes } from '../times.ts';

const columns: Columns<ReturnType<typeof trackRow>> = {
  GROUP: ({ group }) => group,
  STATE: ({ state }) => state,
  QUEUE: ({ brokerName, queueId }) => `${brokerName}:${queueId}`,
  OFFSET: ({ queueOffset }) => String(queueOffset),
  DETAIL: ({ detail }) => showText(detail || '-'),
};

export async function trackMessage(
  invocation: Invocation,
  id: string,
  { topic }: { readonly topic?: string | undefined },
): Promise<void> {
  const [tracks, masters] = await withConnection(invocation, (it) =>
    Promise.all([admin.trackMessage(it, { id, topic }), admin.requireMasters(it)]),
  );
  if (tracks.length === 0) invocation.note('No group has consumed anything of its topic yet');
  invocation.print(rowsText(invocation.form, tracks.map(trackRow), columns));
  if (tracks.every(({ delivery }) => delivery.state !== 'consumed')) return;
  // Name the brokers that were asked, because a broker group that is down was not asked.
  const names = masters.map(({ brokerName }) => brokerName).join(', ');
  invocation.note(
    `"consumed": the offset is beyond it, and no failure is stored on ${names}. A broker that is down may have one`,
  );
}

function trackRow({ delivery, ...track }: admin.MessageTrack) {
  return { ...track, state: delivery.state, detail: showDetail(delivery) };
}

function showDetail(delivery: admin.Delivery): string {
  switch (delivery.state) {
    case 'consumed':
      return delivery.retry === null ? '' : `at retry ${delivery.retry}`;
    case 'not yet': {
      const { messagesBefore: before, isOnline } = delivery;
      if (delivery.isInFlight) return 'it was delivered and is not acknowledged';
      const position = before === 0 ? 'it is the next one' : `${before} messages are before it`;
      return isOnline ? position : `${position}; no member is connected`;
    }
    case 'filtered out':
      return `it wants ${delivery.expression}`;
    case 'to be tried again': {
      const { failures, failedTimestamp } = delivery;
      const when =
        failedTimestamp === null ? '; it is due' : `, last at ${showTime(failedTimestamp)}`;
      return `failed ${showTimes(failures)}${when}`;
    }
    case 'dead letter':
      return `failed ${showTimes(delivery.failures)}, given up at ${showTime(delivery.failedTimestamp)}`;
    case 'not known':
      return showUnknown(delivery.isSearchIncomplete === true);
  }
}

function showUnknown(isSearchIncomplete: boolean): string {
  return isSearchIncomplete
    ? 'its offset is beyond the message, but the search for failures is incomplete'
    : 'each member consumes all messages and keeps its own offset';
}
