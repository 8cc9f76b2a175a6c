/** How a campaign plays each fault of `test/cluster`, and what must hold meanwhile. */
import type { ProcessFaultName } from '../cluster/process-faults.ts';
import type { Settings } from '../cluster/spec.ts';

export interface Trial {
  readonly fault: ProcessFaultName;
  /** For its name, if the fault has several trials. */
  readonly variant?: string;
  /** By default three. */
  readonly brokers?: number;
  readonly settings?: Settings;
  /** On one machine, a master that is silent would keep the address of the group. */
  readonly needsBalancer?: true;
  /** More messages than the Java client can send. */
  readonly hasFullLoad?: true;
  /** After this time the fault stays until the producers get on, unless it `stopsService`. */
  readonly lastsMs?: number;
  readonly stopsService?: true;
  /** A strike takes so long that a campaign has a third as many. */
  readonly isSlow?: true;
  /** In one strike. */
  readonly electionsMax?: number;
  readonly replacedMsMax?: number;
  /** No election comes later than this, although the fault stays. */
  readonly settledMsMax?: number;
}

/**
 * For a master that the controllers do not hear. A shorter silence would count as starvation, and
 * the controllers would wait longer in later strikes.
 */
const silentMaster = { lastsMs: 4000, replacedMsMax: 1500 } as const;
/** A master waits two seconds for a replica. */
const badLink = { lastsMs: 3000 } as const;
/** Ten pauses. The controllers wait longer for a broker only after its second silence. */
const starvedLong = { isSlow: true, settledMsMax: 10 * 1700 } as const;
const withoutReplicas = {
  variant: 'senders do not wait for replicas',
  settings: ['allAckInSyncStateSet=false', 'minInSyncReplicas=1'],
} as const;

export const controllerTrials: readonly Trial[] = [
  { fault: 'master killed', lastsMs: 1000 },
  { fault: 'planned handover' },
  { fault: 'planned handover', ...withoutReplicas },
  { fault: 'planned handover', hasFullLoad: true },
  { fault: 'planned handover', hasFullLoad: true, ...withoutReplicas },
  { fault: 'replica killed', lastsMs: 1000 },
  {
    fault: 'replica killed',
    variant: 'consumers read from replicas',
    settings: ['slaveReadEnable=true', 'accessMessageInMemoryMaxRatio=0'],
    lastsMs: 1000,
  },
  { fault: 'replica frozen', lastsMs: 4000 },
  { fault: 'master frozen', needsBalancer: true, ...silentMaster },
  { fault: 'leading controller killed', lastsMs: 1000 },
  { fault: 'leading controller and master killed', lastsMs: 1000 },
  { fault: 'all controllers killed', lastsMs: 3000 },
  { fault: 'all controllers and the master killed', lastsMs: 1000, stopsService: true },
  { fault: 'rolling restart', isSlow: true },
  { fault: 'rollback to 0.3.0 and upgrade, with a master killed after each broker', isSlow: true },
  { fault: 'ten masters killed in a row', isSlow: true },
  { fault: 'anything killed or frozen at any time', stopsService: true, isSlow: true },
  { fault: 'master cut off from the other servers', ...silentMaster },
  { fault: 'master cut off from all', ...silentMaster },
  { fault: 'no server hears the master', ...silentMaster },
  // Its heartbeats arrive until TCP misses their acknowledgements.
  { fault: 'master hears no server', lastsMs: 4000 },
  { fault: 'master cut off from its replicas', ...badLink },
  { fault: 'no replica hears the master', ...badLink },
  { fault: 'master hears no replica', ...badLink },
  { fault: 'bridge, master on the side of the leading controller', ...badLink },
  { fault: 'bridge, master on the other side', lastsMs: 4000 },
  { fault: 'ring of five brokers', brokers: 5, ...badLink },
  { fault: 'every tenth packet from the master lost', ...badLink },
  { fault: 'slow link of the master', lastsMs: 4000 },
  { fault: 'slow link of a replica', lastsMs: 4000 },
  { fault: 'master starved, 5 pauses of 0.7 s', electionsMax: 0 },
  { fault: 'master starved, 4 pauses of 1.5 s', needsBalancer: true, electionsMax: 1 },
  {
    fault: 'whoever is the master starved, 15 pauses of 1.5 s',
    needsBalancer: true,
    ...starvedLong,
  },
  { fault: 'all brokers starved, 15 pauses of 1.5 s', ...starvedLong },
  { fault: 'controllers starved, 3 pauses of 1.5 s', electionsMax: 0 },
  { fault: 'full disk of the master', lastsMs: 3000 },
  { fault: 'full disk of a replica', lastsMs: 3000 },
  { fault: 'disk of the master replaced' },
  { fault: 'disk of a replica replaced', lastsMs: 2500 },
  { fault: 'controllers lose their data' },
  {
    fault: 'controllers and the master lose their data while all are down',
    lastsMs: 2000,
    stopsService: true,
  },
];

const withMajority: readonly ProcessFaultName[] = [
  'master killed',
  'two of five brokers killed',
  'master frozen',
  'two of five brokers frozen',
  'one or two of five brokers cut off from the others',
  'master cut off from its replicas',
  '80 % loss at two of five brokers',
  'bridge of five brokers',
  'ring of five brokers',
];
const withoutMajority: readonly ProcessFaultName[] = [
  'three of five brokers killed',
  'three of five brokers frozen',
  '80 % loss at three of five brokers',
];

/**
 * The chaos run that was published for DLedger, with shorter faults. They last longer than a client
 * waits for an answer, and than an election takes.
 */
export const dledgerTrials: readonly Trial[] = [...withMajority, ...withoutMajority].map(
  (fault) => ({
    fault,
    brokers: 5,
    lastsMs: 5000,
    ...(fault.endsWith('frozen') && { needsBalancer: true }),
    ...(withoutMajority.includes(fault) && { stopsService: true }),
  }),
);

export function nameOf({ fault, hasFullLoad, variant }: Trial): string {
  return [hasFullLoad ? `${fault} at full load` : fault, ...(variant ? [variant] : [])].join(', ');
}
