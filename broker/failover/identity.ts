/**
 * The id that a broker gets from the controllers for good, in RocketMQ's files:
 *
 *     brokerIdentity:       cluster#broker name#id
 *     brokerIdentity-temp:  cluster#broker name#id#check code
 *
 * The second one is written before the id is applied for, so that a broker that stops in between asks
 * for the same id again, and gets it.
 */
import { controllerRequests, responseCodes } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import { type Clock, type Disk, readText, replaceFile } from '../../runtime/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { Controllers } from './controllers.ts';

interface AppliedId {
  readonly brokerId: number;
  /** Proves to the controllers that a repeated request comes from the same broker. */
  readonly checkCode: string;
}

type Named = Pick<BrokerConfig, 'brokerClusterName' | 'brokerName' | 'storePathRootDir'>;

const { CONTROLLER_APPLY_BROKER_ID: apply, CONTROLLER_GET_NEXT_BROKER_ID: getNext } =
  controllerRequests;

export interface IdentityParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly config: Named;
  readonly controllers: Controllers;
  /** Where the broker serves clients. */
  readonly address: string;
  /** The log that the broker has now. */
  readonly log: () => { readonly logEpoch: number; readonly logEnd: number };
  /** The brokers of the group from which that log is. */
  readonly groupSize: () => number | undefined;
}

export class Identity {
  readonly #parts: IdentityParts;
  /** The store has had an id, even if it has given it up since. */
  #wasMember = false;

  constructor(parts: IdentityParts) {
    this.#parts = parts;
  }

  /** The id from the file, unless the controllers do not know it; otherwise a new one. */
  async obtain(isUnknown: boolean): Promise<number> {
    const { address, clock, config, controllers, groupSize, log } = this.#parts;
    const { brokerClusterName: clusterName, brokerName } = config;
    // None if the store belongs to another group.
    const known = this.#read(this.#path)?.brokerId;
    this.#wasMember ||= known !== undefined;
    if (known !== undefined && !isUnknown) return known;
    const checkCode = `${address};${clock.wallMs()}`;
    let applied =
      known === undefined ? this.#read(this.#appliedPath) : { brokerId: known, checkCode };
    if (applied === undefined) {
      const { header } = await controllers.ask(getNext, { header: { clusterName, brokerName } });
      applied = { brokerId: header.nextBrokerId ?? 1, checkCode };
      this.#write(this.#appliedPath, applied.brokerId, `#${checkCode}`);
    }
    const { brokerId: appliedBrokerId, checkCode: registerCheckCode } = applied;
    const past = { ...log(), groupSize: this.#wasMember ? groupSize() : undefined };
    try {
      await controllers.ask(apply, {
        header: { clusterName, brokerName, appliedBrokerId, registerCheckCode, ...past },
      });
    } catch (error) {
      // Another broker has it.
      const { CONTROLLER_BROKER_ID_INVALID: isTaken } = responseCodes;
      if (error instanceof RemoteRefusal && error.code === isTaken) await this.giveUp();
      throw error;
    }
    this.#write(this.#path, appliedBrokerId);
    await this.#parts.disk.remove(this.#appliedPath);
    return appliedBrokerId;
  }

  /** The id belongs to another broker, so the next call of `obtain` gets a new one. */
  async giveUp(): Promise<void> {
    await this.#parts.disk.remove(this.#appliedPath);
    await this.#parts.disk.remove(this.#path);
  }

  get #path(): string {
    return `${this.#parts.config.storePathRootDir}/brokerIdentity`;
  }

  get #appliedPath(): string {
    return `${this.#path}-temp`;
  }

  #write(path: string, brokerId: number, rest = ''): void {
    const { brokerClusterName, brokerName } = this.#parts.config;
    const line = `${brokerClusterName}#${brokerName}#${brokerId}${rest}`;
    replaceFile(this.#parts.disk, path, line);
  }

  #read(path: string): AppliedId | undefined {
    const [cluster, name, id = '', checkCode = ''] = readText(this.#parts.disk, path)
      .trim()
      .split('#');
    const { brokerClusterName, brokerName } = this.#parts.config;
    if (cluster !== brokerClusterName || name !== brokerName || !/^\d+$/.test(id)) return undefined;
    return { brokerId: Number(id), checkCode };
  }
}
