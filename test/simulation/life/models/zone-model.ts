/**
 * The pulling consumers of all features name a zone, and go where brokers suggest. Their own models
 * check the messages. A slave moves no offset, and keeps no reader beyond its lease.
 */

import { RemotingClient } from '../../../../network/remoting/mod.ts';
import { type Command, PULL_FLAG, responseCodes } from '../../../../protocol/mod.ts';
import type { Host } from '../../host.ts';
import {
  type Fields,
  type GroupClient,
  pullOf,
  READERS,
  requestOf,
  TIMEOUTS,
} from '../group-client.ts';
import type { Stage } from '../stage.ts';
import { TwoSites } from '../two-sites.ts';
import type { Model } from './model.ts';

/** A broker with a new disk gets a new id. */
const IDS = Array.from({ length: 30 }, (_, index) => index + 1);
export const ZONES = `brokerZones=${IDS.map((id) => `${id}:zone${id}`).join(';')}`;
/** A group that returns early stays at the master for seconds, so the reader goes on in another. */
const GROUPS = [READERS, 'readers1', 'readers2', 'readers3'];
const LEASE_MS = 5000;
const WAITING = { sysFlag: PULL_FLAG.subscription | PULL_FLAG.suspend, suspendTimeoutMillis: 1200 };

/** The stay of a reader at one process of a slave. */
interface Visit {
  readonly host: Host;
  readonly life: number;
  readonly terms: Fields;
  untilMs?: number | undefined;
  /** How often the sites had changed their roles. */
  swaps?: number;
}

export class ZoneModel implements Model {
  /** The pulls that a slave has answered with messages. */
  worked = 0;
  isSending = true;
  readonly #stage: Stage;
  readonly #remoting: RemotingClient;
  readonly #visits = new Map<GroupClient, Visit>();

  constructor(stage: Stage) {
    const callTimeoutMs = TIMEOUTS.callTimeoutMs + WAITING.suspendTimeoutMillis;
    this.#stage = stage;
    this.#remoting = new RemotingClient(stage.runtime, { ...TIMEOUTS, callTimeoutMs });
  }

  equip(client: GroupClient): void {
    client.pullNext = (topic, offset) => {
      const [visit, pull] = [this.#visits.get(client), pullOf(topic, offset)];
      this.#visits.delete(client);
      return visit ? this.#pullNear(client, pull, visit) : this.#pullFar(client, pull);
    };
  }

  async #pullFar(client: GroupClient, pull: Fields): Promise<Command | undefined> {
    const { cluster } = this.#stage;
    const { prng } = cluster.simulation;
    const host = prng.pick(cluster.brokers);
    const id = cluster.idOf(host);
    const terms = { consumerGroup: prng.pick(GROUPS), __ZONE_NAME: `zone${id}` };
    const answer = await client.ask('PULL_MESSAGE', { ...pull, ...terms });
    const next = suggestionOf(answer);
    if (next === 0) return answer;
    if (next !== id) this.#stage.complain(`a reader in zone${id} is sent to broker ${next}`);
    this.#visits.set(client, { host, life: host.lives, terms });
    return answer;
  }

  async #pullNear(client: GroupClient, pull: Fields, visit: Visit): Promise<Command | undefined> {
    const { cluster, complain } = this.#stage;
    const { host, life, terms } = visit;
    const [startMs, { elections }] = [cluster.simulation.nowMs, cluster];
    const request = requestOf('PULL_MESSAGE', { ...pull, ...terms, ...WAITING });
    const answer = await this.#remoting.call(`${host.name}:10911`, request).catch(() => undefined);
    // A site that was cut off answers late, and from a log that it has gone on with alone.
    if (!cluster.brokers.includes(host)) return undefined;
    const isSlave = cluster.brokerOn(host)?.role.isMaster === false;
    if (!isSlave || host.lives !== life) return answer;
    if (answer?.code === responseCodes.SUCCESS) this.worked++;
    if (answer?.code === responseCodes.PULL_OFFSET_MOVED && cluster.elections === elections) {
      complain(`the slave ${host.name} moves a reader of ${pull['topic']}`);
    }
    if (suggestionOf(answer) === 0) return answer;
    this.#checkLease(visit, startMs);
    this.#visits.set(client, visit);
    return answer;
  }

  #checkLease(visit: Visit, startMs: number): void {
    const [{ cluster, complain }, { host }] = [this.#stage, visit];
    // A former primary may have copied its queues anew, and a lease belongs to a queue.
    const swaps = cluster instanceof TwoSites ? cluster.swaps : 0;
    if (swaps !== visit.swaps) visit.untilMs = undefined;
    visit.swaps = swaps;
    visit.untilMs ??= cluster.simulation.nowMs + LEASE_MS;
    if (startMs > visit.untilMs) complain(`${host.name} keeps a reader beyond its lease`);
  }
}

function suggestionOf(answer: Command | undefined): number {
  return Number(answer?.fields['suggestWhichBrokerId'] ?? 0);
}
