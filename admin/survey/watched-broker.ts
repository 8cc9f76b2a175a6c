/**
 * One broker process, and what it has answered last. Every reading asks only for its replication,
 * which costs it next to nothing and shows that it is alive. Its figures and settings are cached.
 */
import type { ReplicasByGroup, Replication } from '../../client/mod.ts';
import { PERMISSION } from '../../protocol/mod.ts';
import type { Connection } from '../connection.ts';
import { type Ask, Probe } from './probe.ts';

const INFO_VALID_MS = 2000;
const SETTINGS_VALID_MS = 15_000;
/** RocketMQ refuses the question about replication in DLedger mode, and logs it each time. */
const REFUSAL_VALID_MS = 600_000;

/** The settings that the survey needs. */
export interface GroupSettings {
  readonly mode: 'configured' | 'controller' | 'dledger';
  readonly controllers: readonly string[];
  /** The id of this broker in its DLedger group, and the size of the group. */
  readonly dledgerId: number | undefined;
  readonly dledgerSize: number;
  /** Whether senders wait for all brokers that are in sync. */
  readonly waitsForAll: boolean;
  /** The brokers that must have a message before its sender is answered. */
  readonly copies: number;
  /** With fewer brokers in sync, sends are refused. */
  readonly inSyncMin: number;
  readonly mayWrite: boolean;
  readonly retentionMs: number | null;
}

export class WatchedBroker {
  readonly address: string;
  readonly replication: Probe<Replication>;
  readonly info: Probe<ReadonlyMap<string, string>>;
  readonly settings: Probe<GroupSettings>;
  /** Only Gantry's DLedger brokers answer. */
  readonly members: Probe<ReplicasByGroup>;
  cluster = '';
  brokerName = '';
  /** Its id in the routes, now or when it was there last. */
  routeId: number | undefined;
  isInRoutes = false;
  /** Its id from the controllers or the DLedger master, now or when they answered last. */
  memberId: number | undefined;
  /** When it last answered, or was named by a name server or a controller. */
  seenMs = 0;
  #wasMaster: boolean | undefined;

  constructor({ direct, inspector, runtime: { clock } }: Connection, address: string) {
    this.address = address;
    this.replication = new Probe(clock, () => inspector.replication(address));
    this.info = new Probe(clock, () => direct.runtimeInfo(address, {}));
    this.settings = new Probe(clock, async () =>
      settingsOf(await direct.brokerConfig(address, {})),
    );
    this.members = new Probe(clock, () => direct.replicas(address, [this.brokerName], {}));
  }

  /** Why it counts as silent. */
  get error(): string | null {
    return (this.#hasReplication ? this.replication.error : null) ?? this.info.error;
  }

  /** Only Gantry tells the number of open transactions. */
  get implementation(): 'gantry' | 'java' | null {
    if (this.info.last === undefined) return null;
    return this.info.last.has('openTransactions') ? 'gantry' : 'java';
  }

  get startTimestamp(): number | null {
    return Number(this.info.last?.get('bootTimestamp')) || null;
  }

  /** The end of its log, and when it told it. */
  get logEnd(): { readonly offset: number; readonly atMs: number } | undefined {
    const { info, replication } = this;
    const told = replication.value?.logEnd;
    if (told !== undefined && told > 0) return { offset: told, atMs: replication.answeredMs };
    const offset = Number(info.value?.get('commitLogMaxOffset'));
    return Number.isNaN(offset) ? undefined : { offset, atMs: info.answeredMs };
  }

  explore(ask: Ask): void {
    // A broker that has another role, or is back from a silence, has other figures too.
    const isMaster = this.replication.value?.isMaster;
    if (isMaster !== this.#wasMaster && this.info.last !== undefined) {
      this.info.expire();
      this.settings.expire();
    }
    this.#wasMaster = isMaster;
    ask(this.replication, this.#hasReplication ? 0 : REFUSAL_VALID_MS);
    if (this.#hasReplication && isMaster === undefined) return;
    ask(this.info, this.#hasReplication ? INFO_VALID_MS : 0);
    ask(this.settings, SETTINGS_VALID_MS);
  }

  get #hasReplication(): boolean {
    return this.replication.refusalCode === undefined;
  }
}

function settingsOf(all: ReadonlyMap<string, string>): GroupSettings {
  const isOn = (name: string): boolean => all.get(name) === 'true';
  const count = (name: string): number => Number(all.get(name)) || 1;
  const list = (name: string): string[] => all.get(name)?.match(/[^;\s]+/g) ?? [];
  const mode = modeOf(isOn);
  const dledgerSize = list('dLegerPeers').length;
  const ownNumber = /\d+$/.exec(all.get('dLegerSelfId') ?? '')?.[0];
  const hours = Number(all.get('fileReservedTime'));
  const configured = all.get('brokerRole') === 'SYNC_MASTER' ? count('inSyncReplicas') : 1;
  const isElastic = isOn('enableAutoInSyncReplicas') && isOn('enableSlaveActingMaster');
  const majority = Math.floor(dledgerSize / 2) + 1;
  const least = count('minInSyncReplicas');
  const [copies, inSyncMin] = {
    configured: [configured, isElastic ? Math.min(least, configured) : configured] as const,
    controller: [count('inSyncReplicas'), least] as const,
    dledger: [majority, majority] as const,
  }[mode];
  return {
    mode,
    controllers: mode === 'controller' ? list('controllerAddr') : [],
    dledgerId: mode === 'dledger' && ownNumber !== undefined ? Number(ownNumber) + 1 : undefined,
    dledgerSize,
    waitsForAll: mode === 'controller' && isOn('allAckInSyncStateSet'),
    copies,
    inSyncMin,
    mayWrite: (Number(all.get('brokerPermission') ?? PERMISSION.write) & PERMISSION.write) !== 0,
    retentionMs: Number.isNaN(hours) ? null : hours * 3_600_000,
  };
}

function modeOf(isOn: (name: string) => boolean): GroupSettings['mode'] {
  if (isOn('enableDLegerCommitLog')) return 'dledger';
  return isOn('enableControllerMode') ? 'controller' : 'configured';
}
