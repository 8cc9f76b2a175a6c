/**
 * The parameters ("terms") that all pulls of a consumer share: group, topic and filter. The permission
 * for these terms is cached until topics, groups or subscriptions change.
 */
import type { Int64 } from '../../../protocol/mod.ts';
import type { Address } from '../../../runtime/mod.ts';
import { FILTER_BYTES_PER_CHARACTER, type Share } from '../../clients/held-memory.ts';
import {
  type Filter,
  type PermitParts,
  type PullPermit,
  permitPull,
  type Terms,
  takesPulls,
} from './pull-permit.ts';

const TERMS_BYTES = 512;

export class PullTerms implements Terms {
  readonly isLite: boolean;
  readonly isPhysical: boolean;
  readonly group: string;
  readonly topic: string;
  readonly version: Int64;
  readonly filter: Filter | undefined;
  readonly zone: string | undefined;
  /** The number of waiting pulls with these terms. They share one filter, whose memory counts once. */
  heldPulls = 0;
  share: Share | undefined;
  readonly #parts: PermitParts;
  #permit: PullPermit | undefined;
  /** Versions of the tables when `#permit` was computed. */
  #topicsAt: unknown;
  #groupsAt: unknown;
  #consumersAt = 0;

  constructor(
    parts: PermitParts,
    { isLite, isPhysical, group, topic, version, filter, zone }: Terms,
  ) {
    this.#parts = parts;
    this.isLite = isLite;
    this.isPhysical = isPhysical;
    this.group = group;
    this.topic = topic;
    this.version = version;
    this.filter = filter;
    this.zone = zone;
  }

  get bytes(): number {
    const characters = (this.filter?.expression?.length ?? 0) + (this.zone?.length ?? 0);
    return TERMS_BYTES + FILTER_BYTES_PER_CHARACTER * characters;
  }

  /** Throws a `Failure` if `client` may not read this queue now. */
  permit(queueId: number, client: Address): PullPermit {
    const { topics, groups, consumers, config } = this.#parts;
    const known = this.#permit;
    if (
      known !== undefined &&
      this.#topicsAt === topics.version &&
      this.#groupsAt === groups.version &&
      this.#consumersAt === consumers.changes &&
      queueId >= 0 &&
      queueId < known.topic.config.readQueueNums &&
      takesPulls(this.#parts, this.zone) &&
      (!this.isLite || config.litePullMessageEnable)
    ) {
      return known;
    }
    const permit = permitPull(this.#parts, this, { queueId, client }, known);
    this.#permit = permit;
    // The check may have created the group, so record the versions after it.
    this.#topicsAt = topics.version;
    this.#groupsAt = groups.version;
    this.#consumersAt = consumers.changes;
    return permit;
  }
}
