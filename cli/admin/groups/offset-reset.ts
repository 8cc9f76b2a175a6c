/**
 * `gantry admin group reset`: moves a group to another place in a topic. The command shows the
 * changes first. Members continue from there with their next pull; a group without members does so
 * when a member joins.
 */
import type { QueueStatus, StartFrom } from '../../../client/mod.ts';
import { CommandError } from '../../command-error.ts';
import type { QueueArgument } from '../arguments.ts';
import { type GroupOptions, type GroupPlace, requirePlaces } from '../group-places.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { requireQueue } from '../queue-choice.ts';
import { rowsText } from '../rows.ts';

export interface ResetOptions extends GroupOptions {
  readonly topic: string;
  /** Either this or `offset` is set. */
  readonly to?: StartFrom | undefined;
  readonly offset?: number | undefined;
  /** Every queue if absent. */
  readonly queue?: QueueArgument | undefined;
  /** Only shows the changes. */
  readonly dryRun?: boolean | undefined;
}

interface Move {
  readonly topic: string;
  readonly brokerName: string;
  readonly queueId: number;
  /** Null if the group has not consumed the queue yet. */
  readonly offsetBefore: number | null;
  readonly offsetAfter: number;
  readonly lagAfter: number;
}

/** `consent` throws unless the user agrees. */
export async function resetGroup(
  invocation: Invocation,
  group: string,
  options: ResetOptions,
  consent: (what: string) => Promise<void>,
): Promise<void> {
  const { topic, dryRun = false } = options;
  const place = requirePlace(options);
  await using masters = await Masters.find(invocation, options);
  const places = await requirePlaces(masters, group, 'reset');
  await requireMovable(masters);
  const moves: Move[] = [];
  for (const queue of await queuesOf(masters, options)) {
    const address = masters.addressOf(queue);
    const offsetBefore = await masters.direct.findOffset(address, { group, ...queue }, {});
    const offsetAfter = await offsetAt(masters, queue, place);
    moves.push({
      topic,
      brokerName: queue.brokerName,
      queueId: queue.queueId,
      offsetBefore: offsetBefore ?? null,
      offsetAfter,
      lagAfter: queue.offsetMax - offsetAfter,
    });
  }
  const text = rowsText(invocation.form, moves, {
    QUEUE: ({ brokerName, queueId }) => `${brokerName}:${queueId}`,
    NOW: ({ offsetBefore }) => (offsetBefore === null ? '-' : String(offsetBefore)),
    AFTER: ({ offsetAfter }) => String(offsetAfter),
    'LAG AFTER': ({ lagAfter }) => String(lagAfter),
  });
  invocation.print(text);
  if (dryRun) return;
  invocation.stopWaiting();
  await consent(`move group ${group} in topic ${topic} as shown`);
  await createMissing(masters, places, moves);
  for (const move of moves) {
    const { queueId, offsetAfter: offset } = move;
    await masters.direct.resetOffset(
      masters.addressOf(move),
      { group, topic, queueId },
      { offset },
    );
  }
  invocation.note(`${group} goes on from there`);
}

function requirePlace({ to, offset }: ResetOptions): StartFrom | number {
  const place = to ?? offset;
  if (place !== undefined) return place;
  throw new CommandError(
    'Usage',
    'Where to is missing: say --to first, last or a time, or --offset',
  );
}

/**
 * Brokers with this setting would move every queue, only by time, and only if there are members.
 */
async function requireMovable(masters: Masters): Promise<void> {
  const old = await masters.ask(async ({ address, brokerName }) => {
    const settings = await masters.admin.brokerConfig(address);
    return settings.get('useServerSideResetOffset') === 'false' ? [brokerName] : [];
  });
  const names = old.flat().join(', ');
  if (names === '') return;
  const remedy = '`admin broker config set useServerSideResetOffset=true` changes that';
  throw new CommandError('Rejected', `Cannot reset on ${names}: clients do it there; ${remedy}`);
}

async function queuesOf(
  { admin, all: masters }: Masters,
  { topic, queue }: ResetOptions,
): Promise<QueueStatus[]> {
  const names = new Set(masters.map(({ brokerName }) => brokerName));
  const all = (await admin.topicStatus(topic)).filter(({ brokerName }) => names.has(brokerName));
  return queue === undefined ? all : [requireQueue(topic, all, queue)];
}

/** Converts a place to an offset of the queue. Refuses an offset that the queue does not have. */
export async function offsetAt(
  masters: Masters,
  queue: QueueStatus,
  place: StartFrom | number,
): Promise<number> {
  const { brokerName, queueId, offsetMin, offsetMax } = queue;
  if (place === 'first') return offsetMin;
  if (place === 'last') return offsetMax;
  if (typeof place !== 'number') {
    const timestamp = place.getTime();
    const found = await masters.direct.offsetByTime(masters.addressOf(queue), queue, {
      timestamp,
    });
    return Math.min(Math.max(found, offsetMin), offsetMax);
  }
  if (place >= offsetMin && place <= offsetMax) return place;
  const range = `${offsetMin} to ${offsetMax}`;
  const message =
    `Queue ${brokerName}:${queueId} has no offset ${place}: expected ${range}. ` +
    `--queue moves one queue alone`;
  throw new CommandError('Usage', message);
}

/** A broker that has the topic but not the group, such as a new one, first gets the group. */
async function createMissing(
  { direct }: Masters,
  places: readonly GroupPlace[],
  moves: readonly Move[],
): Promise<void> {
  const known = places.find(({ config }) => config !== undefined)?.config;
  for (const { master, config } of places) {
    const isNeeded = moves.some(({ brokerName }) => brokerName === master.brokerName);
    if (config === undefined && known !== undefined && isNeeded) {
      await direct.putGroups(master.address, [known], {});
    }
  }
}
