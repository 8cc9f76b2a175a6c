/**
 * A broker group without topics takes those of the others, and their consumer groups. It copies what
 * its neighbours have now, so it also gets what RocketMQ's tools and sends have created.
 *
 * It gets a topic only if all asked groups of its set have it, and if the topic was not placed on
 * certain groups. Ordered, compacted and static topics are not offered. Nor is a topic that is younger
 * than the new group: its author could have named that group too.
 */
import { Failure } from '../../../protocol/mod.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { type Entries, keyOf, splitKey } from './entries.ts';
import { endOf, isDeleted, PART, versionOf } from './parts.ts';
import type { ResourceKind } from './reconciler.ts';
import type { Resources, Settings } from './resources.ts';

export interface JoiningParts extends Pick<Kernel, 'config' | 'log'> {
  readonly entries: Entries;
  readonly resources: Resources;
}

/** What one group offers: the settings as JSON, by the key of the topic or consumer group. */
type Offers = Map<string, string>;

export const OFFERS_A_PAGE = 2000;

/** The offers whose keys follow `after`, sorted. `ageMs` is that of the group that asks. */
export function listOffers(resources: Resources, after: string, ageMs: number): Offers {
  const keys = (['group', 'topic'] as const)
    .flatMap((kind) =>
      resources[kind]
        .listOffered(ageMs)
        .toArray()
        .map((name) => keyOf(kind, name)),
    )
    .filter((key) => key > after)
    .sort((one, other) => (one < other ? -1 : 1));
  const offers = keys.slice(0, OFFERS_A_PAGE).map((key) => {
    const [kind, name] = splitKey(key) as [ResourceKind, string];
    return [key, JSON.stringify([...(resources[kind].findSettings(name) ?? [])])] as const;
  });
  return new Map(offers);
}

/**
 * Call it before `takeTopics`, so that no consumer finds a topic here before its group's settings. A
 * consumer may still have come first, for a topic that was created here. Its group then has the defaults,
 * which are replaced. The groups are removed from `offers`, so that a later call brings back none that was
 * deleted meanwhile.
 */
export function takeGroups(parts: JoiningParts, offers: Offers): void {
  const groups = [...offers].filter(isOfKind('group'));
  const count = groups.filter(([key, text]) => create(parts, key, parse(text))).length;
  for (const [key] of groups) offers.delete(key);
  if (count > 0) parts.log.info('Took the consumer groups of the cluster', { count });
}

export function takeTopics(parts: JoiningParts, ofSet: readonly Offers[]): void {
  const topics = [...(ofSet[0] ?? [])].filter(isOfKind('topic')).flatMap(([key]) => {
    const found = ofSet.flatMap((offers) => offers.get(key) ?? []).map(parse);
    // A group that is being drained may have closed its copy.
    const best = found.reduce((one, other) => (permOf(other) > permOf(one) ? other : one));
    return found.length === ofSet.length ? [[key, best] as const] : [];
  });
  const count = topics.filter(([key, settings]) => create(parts, key, settings)).length;
  if (count > 0) parts.log.info('Took the topics of the cluster', { count });
}

function create(
  { entries, log, resources }: JoiningParts,
  key: string,
  settings: Settings,
): boolean {
  const [kind, name] = splitKey(key) as [ResourceKind, string];
  const parts = entries.partsOf(kind, name);
  const isPlaced =
    versionOf(parts, PART.place) > endOf(parts) && parts.get(PART.place)?.value !== '*';
  if (isPlaced || isDeleted(parts) || resources[kind].isConfigured(name)) return false;
  try {
    resources[kind].put(name, settings);
    return true;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    log.warn('Cannot take this from the other broker groups', {
      [kind]: name,
      reason: error.message,
    });
    return false;
  }
}

function isOfKind(kind: ResourceKind): (offer: readonly [string, string]) => boolean {
  return ([key]) => splitKey(key)[0] === kind;
}

function parse(text: string): Settings {
  return new Map(JSON.parse(text) as [string, string][]);
}

function permOf(settings: Settings): number {
  return Number(settings.get('perm'));
}
