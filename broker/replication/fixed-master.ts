/**
 * The replication mode in which the configuration says which broker is the master (`brokerRole`).
 * With SYNC_MASTER, a sender is answered when `inSyncReplicas` brokers have its message. Consumers
 * do not wait for slaves, because no election can remove a message.
 */
import { parseAddress } from '../../runtime/mod.ts';
import type { MasterAddresses } from '../registration/registration.ts';
import { FRAME_BYTES_MAX } from './log-receiver.ts';
import { MasterSlaveReplication, type ReplicationParts } from './master-slave.ts';
import { PlainMaster, PlainReplica } from './plain-protocol.ts';
import type { MasterProtocol, ReplicaProtocol } from './protocols.ts';

export class FixedMasterReplication extends MasterSlaveReplication {
  override readonly hasElections = false;

  constructor(parts: ReplicationParts) {
    super(parts);
    this.logReceiver.follow(parseAddress(parts.config.haMasterAddress));
  }

  override get isSync(): boolean {
    const { brokerRole, inSyncReplicas } = this.parts.config;
    return brokerRole === 'SYNC_MASTER' && inSyncReplicas > 1;
  }

  /**
   * A slave follows this master from now on, but `haMasterAddress` takes precedence for the log. An
   * answer without a master changes nothing, because another name server may know one.
   */
  override onRegistered({ masterAddr = '', haServerAddr = '' }: MasterAddresses): void {
    const { haMasterAddress } = this.parts.config;
    const [master, log] = [parseAddress(masterAddr), parseAddress(haServerAddr)];
    if (master !== undefined) this.metadataCopy.follow(master);
    if (log !== undefined && haMasterAddress === '') this.logReceiver.follow(log);
  }

  protected override get replicatedEnd(): number {
    return this.replicas.heldBy(this.parts.config.inSyncReplicas - 1);
  }

  protected override get confirmLimit(): number {
    return Number.POSITIVE_INFINITY;
  }

  protected override replicaProtocol(): ReplicaProtocol {
    return new PlainReplica();
  }

  protected override masterProtocol(): MasterProtocol {
    return new PlainMaster(FRAME_BYTES_MAX);
  }
}
