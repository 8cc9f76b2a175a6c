/**
 * One round in which a master compares the layout of a topic with the other broker groups. It tells them
 * its generations, and learns theirs and their wishes. If the wishes differ from the layout, it adds a
 * generation. So each way to change queues or permissions leads to one, also `mqadmin` and a drain.
 *
 * A layout changes only while all its groups answer. So a group that is down keeps its keys.
 */
import type { LayoutAnswer, TopicRouteData } from '../../../protocol/bodies/mod.ts';
import { PERMISSION } from '../../../protocol/mod.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import type { KnownGroups } from '../../security/sharing/known-groups.ts';
import type { Sharing } from '../../security/sharing/sharing.ts';
import {
  GENERATIONS_MAX,
  type Groups,
  groupsFor,
  groupsOf,
  NO_ENTRY,
  namesFrom,
  newsOf,
  propose,
  showGroups,
  versionOf,
} from './generations.ts';
import type { Absence, Peers } from './peers.ts';
import type { Placement } from './placement.ts';
import { findNeededFrom, type ProgressParts } from './progress.ts';

export interface ReviewParts
  extends ProgressParts,
    Pick<Kernel, 'clock' | 'config' | 'nameServers' | 'otherBrokers'> {
  readonly members: Pick<KnownGroups, 'names'>;
  readonly peers: Peers;
  readonly sharing: Pick<Sharing, 'mayLackChanges'>;
}

type Route = Pick<TopicRouteData, 'orderTopicConf' | 'queueDatas'>;
type Answers = ReadonlyMap<string, LayoutAnswer | Absence>;

/** Senders without a layout keep the keys on a group that has left the route, for as long. */
const FOREIGN_MS = 600_000;
const NO_ROUTE: Route = { queueDatas: [] };

export class Review {
  readonly #parts: ReviewParts;
  readonly #placement: Placement;
  /** When each group that keeps no layout has last taken messages of the topic. */
  readonly #foreignMs = new Map<string, number>();

  constructor(parts: ReviewParts, placement: Placement) {
    this.#parts = parts;
    this.#placement = placement;
  }

  /** Returns what a change waits for, if anything. Throws a `Failure` if this master cannot save. */
  async run(): Promise<string | undefined> {
    const placement = this.#placement;
    const { doubt } = placement;
    const { members, sharing } = this.#parts;
    const reachesAll = !sharing.mayLackChanges;
    await placement.load();
    const told = await placement.makeSafe();
    const finding = this.#findRoute();
    const asking = new Map(this.#askEach(namesFrom(told, 0), told));
    const route = await finding;
    const routed = new Set(route?.queueDatas.map(({ brokerName }) => brokerName));
    for (const [name, answer] of this.#askEach(routed.difference(asking), told)) {
      asking.set(name, answer);
    }
    const answers = new Map(
      await Promise.all(Array.from(asking, async ([name, it]) => [name, await it] as const)),
    );
    this.#noteEmptied(told, answers);
    // A newer generation has asked for another round.
    if (versionOf(placement.entry) !== versionOf(told)) return undefined;
    const silent = [...answers.keys()].filter((name) => answers.get(name) === 'silent');
    // Without a route, this master does not even know whom to ask.
    const isUnheard = silent.length > 0 || (route === undefined && members.names().length > 0);
    placement.mayLackLayout = told.generations.length === 0 && isUnheard && !placement.hasMessages;
    // No generation settles without each group of the one before it.
    const hasWitness = groupsOf(told).some((it) => typeof answers.get(it.brokerName) === 'object');
    if (doubt !== undefined) doubt.isCompared ||= hasWitness || reachesAll;
    this.#endMove(told, answers);
    return (await this.#settle(answers)) ?? this.#change(route, answers, silent);
  }

  /** Undefined if no name server answers. */
  async #findRoute(): Promise<Route | undefined> {
    const { nameServers, otherBrokers } = this.#parts;
    if (!nameServers.isConfigured) return NO_ROUTE;
    const route = await otherBrokers.askRoute(this.#placement.topic.name);
    if (route === 'unanswered') return undefined;
    return route === 'denied' ? NO_ROUTE : route;
  }

  /** Each answer counts at once, so that a silent group stops only its own keys. */
  #askEach(names: ReadonlySet<string>, told: Placement['entry']) {
    const { config, peers } = this.#parts;
    const placement = this.#placement;
    const ask = async (brokerName: string): Promise<LayoutAnswer | Absence> => {
      const answer = await peers.exchange(
        { brokerName, topic: placement.topic.name },
        newsOf(told),
      );
      if (typeof answer === 'object') {
        placement.take(answer.news);
        placement.confirm(brokerName, versionOf(answer.news));
        // Values must not move to a copy that lets them expire.
        if ((answer.filled !== undefined) !== placement.topic.isCompacted) return 'foreign';
      } else if (answer !== 'silent') placement.confirm(brokerName, versionOf(told));
      return answer;
    };
    const others = [...names].filter((name) => name !== config.brokerName);
    return others.map((name) => [name, ask(name)] as const);
  }

  /** A group that has lost the whole topic cannot add a generation. It answers by the move that it was told. */
  #noteEmptied(told: Placement['entry'], answers: Answers): void {
    const placement = this.#placement;
    if (placement.entry.moved !== told.moved) return;
    for (const [brokerName, answer] of answers) {
      if (answer === 'emptied') placement.noteLoss({ after: 0, brokerName });
    }
  }

  /** Notes that the values of a compacted topic have moved, when each group of the layout says so. */
  #endMove(told: Placement['entry'], answers: Answers): void {
    const placement = this.#placement;
    const moved = versionOf(told);
    const isFilled = groupsOf(told).every(({ brokerName }) => {
      const answer = brokerName === this.#parts.config.brokerName ? told : answers.get(brokerName);
      return typeof answer === 'object' && answer.filled === moved;
    });
    if (placement.isMoving && isFilled) placement.take({ ...NO_ENTRY, moved });
  }

  /** Notes that the former generations are closed, and drops those that nobody needs. */
  async #settle(answers: Answers): Promise<string | undefined> {
    const placement = this.#placement;
    const { entry } = placement;
    const settled = versionOf(entry);
    const open = entry.settled < settled ? [...namesFrom(entry, entry.settled)] : [];
    const late = open.filter((name) => !placement.hasConfirmed(name));
    if (late.length > 0) return `an answer from ${late.join(', ')}`;
    placement.take({ ...NO_ENTRY, settled });
    if (entry.generations.length < 2) return undefined;
    const needs = answers.values().map((answer) => {
      if (typeof answer === 'object') return answer.neededFrom;
      return answer === 'silent' ? 0 : settled;
    });
    const own = await findNeededFrom(this.#parts, placement);
    const limit = Math.min(own, settled, placement.moves?.version ?? Infinity);
    const keptFrom = needs.reduce((one, other) => Math.min(one, other), limit);
    if (placement.entry.generations.some(({ version }) => version < keptFrom)) {
      placement.take({ ...NO_ENTRY, keptFrom });
    }
    return undefined;
  }

  #change(route: Route | undefined, answers: Answers, silent: string[]): string | undefined {
    const placement = this.#placement;
    const { entry } = placement;
    if (entry.settled < versionOf(entry)) return undefined;
    const present = groupsOf(entry);
    const needed = silent.filter(
      (name) => present.length === 0 || present.some((it) => it.brokerName === name),
    );
    if (needed.length > 0) return `an answer from ${needed.join(', ')}`;
    if (route === undefined && present.length === 0) return 'a name server';
    const wanted = this.#findWanted(route ?? NO_ROUTE, answers);
    if (wanted === undefined || showGroups(wanted) === showGroups(present)) return undefined;
    if (this.#mayOverrideMissing(present)) return 'a broker group that is down';
    if (entry.generations.length >= GENERATIONS_MAX) return 'the readers of older layouts';
    placement.take(propose(entry, wanted, this.#parts.clock.wallMs()));
    return undefined;
  }

  /** Empty if the topic can have no layout. Undefined if no group takes its messages. */
  #findWanted({ orderTopicConf, queueDatas }: Route, answers: Answers): Groups | undefined {
    const { clock, config } = this.#parts;
    const wishes = new Map([[config.brokerName, this.#placement.wish]]);
    for (const [name, answer] of answers) {
      if (typeof answer === 'object') wishes.set(name, answer.wish);
      if (answer !== 'silent') this.#foreignMs.delete(name);
    }
    const foreign = queueDatas.filter(
      ({ brokerName, perm, writeQueueNums }) =>
        answers.get(brokerName) === 'foreign' &&
        (perm & PERMISSION.write) !== 0 &&
        writeQueueNums > 0,
    );
    for (const { brokerName } of foreign) this.#foreignMs.set(brokerName, clock.monotonicMs());
    if (foreign.length > 0 || orderTopicConf) return [];
    const groups = groupsFor(wishes);
    return groups.length === 0 ? undefined : groups;
  }

  /** A generation on top of an outdated one would end its move without the values of the missed ones. */
  #mayOverrideMissing(present: Groups): boolean {
    const { mayBeOutdated, topic } = this.#placement;
    return present.length === 0 ? this.#mayMissGroups() : topic.isCompacted && mayBeOutdated;
  }

  /** The first layout of a used topic must be the mapping that its senders have had. */
  #mayMissGroups(): boolean {
    const { clock, sharing } = this.#parts;
    for (const [name, seenMs] of this.#foreignMs) {
      if (clock.monotonicMs() - seenMs > FOREIGN_MS) this.#foreignMs.delete(name);
    }
    return this.#placement.hasMessages && (this.#foreignMs.size > 0 || sharing.mayLackChanges);
  }
}
