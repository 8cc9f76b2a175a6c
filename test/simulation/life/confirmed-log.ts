/** Raft's rule: a master of a later term has all that was confirmed, and so has whoever confirms it later. */

import { Violation } from '../checks/violation.ts';
import type { Host } from '../host.ts';
import type { Cluster } from './cluster.ts';

export class ConfirmedLog {
  #end = 0;
  /** Of its last byte. */
  #term = 0;

  check(cluster: Cluster, host: Host): void {
    const [broker, epochs] = [cluster.brokerOn(host), cluster.epochsOf(host)];
    if (broker === undefined || epochs === undefined) return;
    const { confirmOffset, minOffset, writtenEnd } = broker.store;
    const [end, term] = [this.#end, this.#term];
    const termAt = (offset: number): number => epochs.at(offset - 1)?.epoch ?? 0;
    const mustHaveIt = broker.role.isMaster ? cluster.termOf(host) >= term : confirmOffset >= end;
    if (mustHaveIt && end > minOffset && (writtenEnd < end || termAt(end) !== term)) {
      throw new Violation(`${host.name} lacks the confirmed log up to ${end}, of term ${term}`);
    }
    if (confirmOffset > Math.max(end, minOffset)) {
      this.#end = confirmOffset;
      this.#term = termAt(confirmOffset);
    }
  }
}
