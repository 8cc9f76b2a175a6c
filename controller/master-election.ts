/**
 * Master election: keeps a live master in each broker group while this controller is the leader. It
 * elects a new master when the old one dies, or as soon as a member of the SyncStateSet is back.
 */

import { syncStateSet as syncStateSetBody } from '../protocol/bodies/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import type { RemotingClient } from '../remoting/mod.ts';
import type { Clock, Log } from '../runtime/mod.ts';
import type { BrokerGroups, Outcome } from './broker-groups.ts';
import type { BrokerGroup, Command, ElectMaster } from './commands.ts';
import type { ControllerConfig } from './config.ts';
import type { Heartbeat, LiveBrokers } from './live-brokers.ts';

/** A new leader may not have received heartbeats from all brokers yet. */
const GRACE_MS = 3000;

const { NOTIFY_BROKER_ROLE_CHANGED: notice } = brokerRequests;

export interface MasterElectionParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly config: ControllerConfig;
  readonly client: Pick<RemotingClient, 'notify'>;
  readonly groups: BrokerGroups;
  readonly live: LiveBrokers;
  readonly isLeader: () => boolean;
  /** Proposes a command to Raft. Rejects if this controller is not the leader. */
  readonly propose: (command: Command) => Promise<Outcome>;
}

export class MasterElection {
  readonly #parts: MasterElectionParts;
  /** Groups whose election has begun. */
  readonly #underWay = new Set<string>();
  /** When this controller became the leader; undefined while it is not the leader. */
  #leaderSinceMs: number | undefined;
  electionCount = 0;

  constructor(parts: MasterElectionParts) {
    this.#parts = parts;
  }

  /** Expires silent brokers, and starts an election for each group without a live master. */
  scan(): void {
    const { clock, groups, isLeader, live } = this.#parts;
    const nowMs = clock.monotonicMs();
    this.onBrokersLost(live.expire(nowMs), 'it is silent');
    this.#leaderSinceMs = isLeader() ? (this.#leaderSinceMs ?? nowMs) : undefined;
    if (this.#leaderSinceMs === undefined) return;
    const isNew = nowMs - this.#leaderSinceMs < GRACE_MS;
    for (const group of groups.all) {
      const isSure = !isNew || live.hasDisconnected(group.brokerName, group.masterId);
      if (isSure && this.#needsMaster(group)) this.#replaceMaster(group);
    }
  }

  /** Brokers have died, or have lost their connection to this controller. */
  onBrokersLost(brokers: readonly Heartbeat[], reason: string): void {
    const { groups, isLeader, log } = this.#parts;
    for (const { brokerName, brokerId, address } of brokers) {
      log.warn('Lost a broker', { brokerName, brokerId, address, reason });
      const group = groups.find(brokerName);
      if (isLeader() && group?.masterId === brokerId) this.#replaceMaster(group);
    }
  }

  /** Elects a master and notifies the brokers of the group. */
  async elect(
    asked: Pick<ElectMaster, 'brokerId' | 'brokerName' | 'hasRestarted' | 'isDesignated'>,
  ): Promise<Outcome> {
    const { config, propose, live } = this.#parts;
    const outcome = await propose({
      kind: 'elect-master',
      ...asked,
      candidates: live.of(asked.brokerName).map(({ brokerId, epoch, maxOffset, priority }) => {
        return { brokerId, epoch, maxOffset, priority };
      }),
      mayBeUnclean: config.enableElectUncleanMaster,
    });
    if (!(outcome instanceof Error)) this.#onElected(outcome);
    return outcome;
  }

  #needsMaster({ brokerName, masterEpoch, masterId, syncStateSet }: BrokerGroup): boolean {
    const { live } = this.#parts;
    if (masterEpoch === 0 || live.isAlive(brokerName, masterId)) return false;
    // Without a master there is nothing to do until one can be elected.
    return masterId !== undefined || syncStateSet.some((id) => live.isAlive(brokerName, id));
  }

  #replaceMaster({ brokerName }: BrokerGroup): void {
    if (this.#underWay.has(brokerName)) return;
    this.#underWay.add(brokerName);
    const asked = { brokerName, brokerId: undefined, isDesignated: false };
    // If this controller has lost the leadership, the next leader holds the election.
    void this.elect(asked)
      .catch(() => undefined)
      .then(() => this.#underWay.delete(brokerName));
  }

  #onElected(group: BrokerGroup): void {
    const { client, config, live, log } = this.#parts;
    const { brokerName, masterEpoch, masterId, syncStateSet, syncStateSetEpoch } = group;
    this.electionCount++;
    log.info('Elected a master', { brokerName, masterId, masterEpoch });
    if (!config.notifyBrokerRoleChanged) return;
    const fields = notice.request.encode({
      masterAddress: addressOfMaster(group),
      masterBrokerId: masterId,
      masterEpoch,
      syncStateSetEpoch,
    });
    const body = syncStateSetBody.encode({ syncStateSet, syncStateSetEpoch });
    for (const { address } of live.of(brokerName)) {
      // A broker that misses the notice asks for the master a little later.
      client.notify(address, { code: notice.code, fields, body }).catch(() => undefined);
    }
  }
}

export function addressOfMaster({ masterId, replicas }: BrokerGroup): string | undefined {
  return masterId === undefined ? undefined : replicas.get(masterId)?.address;
}
