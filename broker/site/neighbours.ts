/**
 * Asks the other broker groups of this site about the sites. A group that has never met the other site
 * needs that: only the other groups know whether this site is the primary, and in which generation.
 */
import { type SiteStatus, siteStatus } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { requireExpected, withoutAnswer } from '../replication/members.ts';
import type { Replication } from '../replication/replication.ts';
import { type ClusterGroupParts, visitClusterGroups } from '../users/cluster-groups.ts';

const ASK_MS = 1000;
const ANSWER_MS = 2000;

export interface NeighbourParts extends ClusterGroupParts {
  readonly nameServers: ClusterGroupParts['nameServers'] & { readonly isConfigured: boolean };
  readonly replication: Replication;
}

export class Neighbours {
  readonly #parts: NeighbourParts;
  #statuses: readonly SiteStatus[] | undefined;
  #dueMs = Number.NEGATIVE_INFINITY;

  constructor(parts: NeighbourParts) {
    this.#parts = parts;
  }

  /** Of the elected brokers of groups that have a log. Undefined until all have answered or failed. */
  get statuses(): readonly SiteStatus[] | undefined {
    return this.#parts.nameServers.isConfigured ? this.#statuses : [];
  }

  /** Call it often while `statuses` is needed. */
  keepCurrent(): void {
    const { nameServers, replication } = this.#parts;
    const { clock, internalErrors } = replication.runtime;
    if (!nameServers.isConfigured || clock.monotonicMs() < this.#dueMs) return;
    this.#dueMs = Number.POSITIVE_INFINITY;
    const asking = this.#askAll().finally(() => (this.#dueMs = clock.monotonicMs() + ASK_MS));
    internalErrors.watch('ask the other groups of this site', asking);
  }

  async #askAll(): Promise<void> {
    const { config, isStopped } = this.#parts.replication;
    const answers = new Map<string, Promise<SiteStatus | undefined>>();
    await visitClusterGroups(this.#parts, {
      isStopped,
      onError: requireExpected,
      visit: (groups) => {
        for (const [name, brokers] of groups) {
          for (const address of name === config.brokerName ? [] : brokers.values()) {
            if (!answers.has(address)) answers.set(address, this.#ask(address));
          }
        }
      },
    });
    this.#statuses = (await Promise.all(answers.values()))
      .filter((status) => status !== undefined)
      .filter(({ own }) => own.isElected && own.logEnd > 0 && own.siteName === config.siteName);
  }

  async #ask(address: string): Promise<SiteStatus | undefined> {
    const request = { header: {}, timeoutMs: ANSWER_MS };
    const answer = await this.#parts.otherBrokers.client
      .request(address, brokerRequests.GET_SITE_STATUS, request)
      .catch(withoutAnswer);
    return answer?.body.length ? siteStatus.decode(answer.body) : undefined;
  }
}
