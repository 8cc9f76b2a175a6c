/**
 * The term and the vote of a broker, in RocketMQ's file `currterm`. Gantry adds two keys:
 * `gantryBehind` stores the vote's `isBehind`, and `gantryMembers` lists the member ids of the group
 * that the broker joined.
 */

import type { Vote } from '../../../raft/mod.ts';
import { parseProperties } from '../../../runtime/config/mod.ts';
import { type Disk, readText } from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import { finishReplacing, replaceWithReserve } from '../state/reserve-file.ts';
import { peersOf } from './options.ts';

export class VoteFile {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #members: string;

  constructor(disk: Disk, config: BrokerConfig) {
    const ids = peersOf(config).map(({ id }) => id);
    this.#members = ids.sort().join(',');
    this.#disk = disk;
    this.#path = `${config.storePathRootDir}/dledger-${config.dLegerSelfId}/currterm`;
  }

  /** Loads the vote. The saved term may be below `logTerm`, because RocketMQ never syncs the file. */
  load(logTerm: number): Vote {
    finishReplacing(this.#disk, this.#path);
    const { entries } = parseProperties(readText(this.#disk, this.#path));
    const values = new Map(entries.map(({ key, value }) => [key, value]));
    const members = values.get('gantryMembers') ?? this.#members;
    // Refuse a changed member list. The old and the new list could each elect a master.
    if (members !== this.#members) {
      throw new StoreError(
        'BadOption',
        `dLegerPeers names ${this.#members}, but this store belongs to a group of ${members}. Name those. To change the members, stop all brokers and remove ${this.#path} in each store`,
      );
    }
    const term = Number(values.get('currTerm') ?? Number.NaN);
    if (!Number.isSafeInteger(term) || term < logTerm) {
      return { term: logTerm, votedFor: undefined, isBehind: true };
    }
    const votedFor = values.get('voteLeader') || undefined;
    return { term, votedFor, ...(values.has('gantryBehind') && { isBehind: true }) };
  }

  /** The vote is on disk when this method returns. Throws `DiskError`. */
  save({ term, votedFor = '', isBehind }: Vote): void {
    const ours = isBehind === true ? 'gantryBehind=true' : `gantryMembers=${this.#members}`;
    const text = `currTerm=${term}\nvoteLeader=${votedFor}\n${ours}\n`;
    replaceWithReserve(this.#disk, this.#path, text);
  }
}
