/**
 * The term and the vote of a broker, in RocketMQ's file `currterm`. `gantryBehind` is ours: see
 * `isBehind` of a vote.
 */
import { parseProperties } from '../../config/mod.ts';
import type { Vote } from '../../raft/mod.ts';
import { type Disk, readText, replaceFile } from '../../runtime/mod.ts';
import type { BrokerConfig } from '../config.ts';

export class VoteFile {
  readonly #disk: Disk;
  readonly #path: string;

  constructor(disk: Disk, config: Pick<BrokerConfig, 'dLegerSelfId' | 'storePathRootDir'>) {
    this.#disk = disk;
    this.#path = `${config.storePathRootDir}/dledger-${config.dLegerSelfId}/currterm`;
  }

  /** `logTerm` is the term of the last entry. RocketMQ does not sync the file, so it may be older. */
  load(logTerm: number): Vote {
    const { entries } = parseProperties(readText(this.#disk, this.#path));
    const values = new Map(entries.map(({ key, value }) => [key, value]));
    const term = Number(values.get('currTerm') ?? Number.NaN);
    if (!Number.isSafeInteger(term) || term < logTerm) {
      return { term: logTerm, votedFor: undefined, isBehind: true };
    }
    const votedFor = values.get('voteLeader') || undefined;
    return { term, votedFor, ...(values.has('gantryBehind') && { isBehind: true }) };
  }

  /** Durable when it returns. Throws `DiskError`. */
  save({ term, votedFor = '', isBehind }: Vote): void {
    const behind = isBehind === true ? 'gantryBehind=true\n' : '';
    replaceFile(this.#disk, this.#path, `currTerm=${term}\nvoteLeader=${votedFor}\n${behind}`);
  }
}
