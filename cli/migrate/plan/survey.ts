/** What `gantry migrate check` has learnt about a cluster of RocketMQ, from any of its sources. */
import type { BrokerConfig } from '../../../broker/mod.ts';
import type { TopicDetails } from '../../../client/mod.ts';
import type { SubscriptionGroupConfig } from '../../../protocol/bodies/mod.ts';

export const VERDICTS = ['blocks', 'differs', 'works'] as const;

export interface Finding {
  readonly verdict: (typeof VERDICTS)[number];
  /** A file, a folder, a server or a topic. */
  readonly subject: string;
  readonly text: string;
}

export type Settings = ReadonlyMap<string, string>;

export interface SurveyedBroker {
  /** The configuration, in which Gantry's defaults replace any refused settings. */
  readonly config: BrokerConfig;
  /** The settings as written, without the defaults that a running broker also shows. */
  readonly settings: Settings;
  readonly isInContainer: boolean;
  /** The broker set's `pod` and `storage` fields. Known only from resources of Apache's operator. */
  readonly placement?: Readonly<Record<string, unknown>>;
}

export type Topic = TopicDetails;

export type ConsumerGroup = Pick<
  SubscriptionGroupConfig,
  | 'attributes'
  | 'consumeBroadcastEnable'
  | 'consumeEnable'
  | 'consumeMessageOrderly'
  | 'groupName'
  | 'groupRetryPolicy'
  | 'retryMaxTimes'
  | 'retryQueueNums'
>;

export class Survey {
  readonly brokers: SurveyedBroker[] = [];
  /** For each topic name: the first settings that were found, and the broker groups that have it. */
  readonly topics = new Map<string, { readonly topic: Topic; readonly groups: Set<string> }>();
  readonly consumerGroups = new Map<string, ConsumerGroup>();
  /** The numbers of other servers, which the settings of brokers do not show. */
  readonly counts = { nameServers: 0, controllers: 0, proxies: 0 };
  /** Whether a proxy authenticates users. It may do so even if its brokers do not. */
  hasClosedProxy = false;
  /** The settings that the manifest will lack, keyed by their server, topic or group. */
  readonly leftOut = new Map<string, Set<string>>();
  /** Keys from lines without `=`. If such a key is unknown, it may really be a password. */
  readonly possibleNotes = new Set<string>();
  readonly #findings = new Map<string, Finding>();

  /** The findings without duplicates, worst first. */
  get findings(): Finding[] {
    const all = [...this.#findings.values()];
    return VERDICTS.flatMap((verdict) => all.filter((one) => one.verdict === verdict));
  }

  leaveOut(owner: string, names: readonly string[]): void {
    if (names.length === 0) return;
    this.leftOut.set(owner, new Set([...(this.leftOut.get(owner) ?? []), ...names]));
  }

  add(verdict: Finding['verdict'], subject: string, text: string): void {
    this.#findings.set(`${subject}\n${text}`, { verdict, subject, text });
  }
}
