/**
 * The group keeps its old messages in a bucket that fails in each way, from time to time. The other models
 * then expect all their messages for life. This one finds its own by id and key, and in the end
 * finds no object that the master does not know.
 */
import { kvTable } from '../../../../protocol/bodies/mod.ts';
import {
  type Command,
  decodeRecords,
  formatProperty,
  responseCodes,
} from '../../../../protocol/mod.ts';
import { sleep } from '../../../../runtime/mod.ts';
import { BUCKET_FAULTS, type BucketFault, MemoryBucket } from '../../../s3/memory-bucket.ts';
import type { Fields, GroupClient } from '../group-client.ts';
import type { Stage } from '../stage.ts';
import type { BackupModel } from './backup-model.ts';
import { type Connect, type Model, repeat } from './model.ts';

/** Longer than any life. */
export const TIERING = ['tierEndpoint=s3', 'tierRetentionHours=500'];
const TOPIC = 'history';
const HOUR_MS = 3_600_000;
const OWN_OBJECTS = 'DefaultCluster/tier/';
const LOOKUPS_AN_AUDIT = 2;
/** After this time, a master knows that the mark of its predecessor no longer changes. */
const FORMER_MASTER_MS = 45_000;

interface Sent {
  readonly key: string;
  readonly logOffset: number;
}

export class TierModel implements Model {
  worked = 0;
  isSending = true;
  readonly #stage: Stage;
  readonly #bucket: MemoryBucket;
  readonly #hasBackups: boolean;
  readonly #sent: Sent[] = [];
  #count = 0;
  #fault: { readonly kind: BucketFault; readonly oneIn: number } | undefined;
  #isOver = false;

  constructor(stage: Stage, earlier: ReadonlyMap<string, Model>) {
    const { cluster } = stage;
    const { prng } = cluster.simulation;
    const backups = earlier.get('backups') as BackupModel | undefined;
    backups?.restoring.push(...TIERING, 'tierId=two');
    this.#stage = stage;
    this.#hasBackups = backups !== undefined;
    this.#bucket = cluster.bucket ??= new MemoryBucket();
    this.#bucket.faultOf = (key) => {
      const fault = key.includes('/tier/') && !this.#isOver ? this.#fault : undefined;
      return fault && prng.chance(1, fault.oneIn) ? fault.kind : undefined;
    };
  }

  async start(connect: Connect): Promise<void> {
    const client = connect();
    void this.#changeFaults();
    await client.createTopic(TOPIC);
    void repeat(client, 300, () => this.#send(client));
  }

  /** The first message has left the log in most lives. */
  async audit(client: GroupClient): Promise<void> {
    const { random } = client.runtime;
    for (let index = 0; index < Math.min(LOOKUPS_AN_AUDIT, this.#sent.length); index++) {
      const { key, logOffset } = this.#sent[index && random.below(this.#sent.length)] as Sent;
      const search = { topic: TOPIC, key, maxNum: 8, beginTimestamp: 0, endTimestamp: 2 ** 50 };
      await this.#requireFound(client, key, 'VIEW_MESSAGE_BY_ID', { offset: logOffset });
      await this.#requireFound(client, key, 'QUERY_MESSAGE', search);
    }
  }

  /** Backups keep other attempts for a month. Those of a lost tail are never removed. */
  async finish(): Promise<void> {
    const { cluster, connect } = this.#stage;
    this.#isOver = true;
    if (this.#hasBackups || cluster.hasForked) return;
    const client = connect();
    let info: ReadonlyMap<string, string> | undefined;
    const ask = () => client.attempt('GET_BROKER_RUNTIME_INFO', {});
    void repeat(client, 300, async () => {
      info = kvTable.decode((await client.readFromMaster(ask)).body).table;
    });
    const listPacks = () => this.#bucket.keys(OWN_OBJECTS).filter((key) => /\/\d+$/.test(key));
    const countAttempts = (): number =>
      new Set(listPacks().map((key) => key.replace(/\d+$/, ''))).size;
    const countFiles = (): number => Number(info?.get('tierFiles') ?? 0);
    const isClean = (): boolean => info !== undefined && countFiles() === countAttempts();
    const isUploaded = (): boolean => info?.has('tierDueTimestamp') === false;
    // Without epochs, or on a copied store, a new master uploads only when the former one is silent.
    if (!cluster.hasElections || cluster.hasCopiedStore) {
      await cluster.simulation.run(FORMER_MASTER_MS, isUploaded);
    }
    // Each damaged file of the log costs one failed upload and its pause.
    while (!isUploaded()) {
      const before = countFiles();
      await this.#stage.require('a file is uploaded', () => isUploaded() || countFiles() > before);
    }
    // The first jump may end with an election, and a new master does not clean at once.
    for (let round = 0; round < 3 && !isClean(); round++) {
      await cluster.simulation.run(
        FORMER_MASTER_MS,
        () => this.#bucket.keys('/owners/').length <= 1,
      );
      await cluster.skip(HOUR_MS);
      await cluster.heal();
      await cluster.simulation.run(3000, isClean);
    }
    await this.#stage.require('no object is left over', isClean);
  }

  async #changeFaults(): Promise<never> {
    const { clock } = this.#stage.runtime;
    const { prng } = this.#stage.cluster.simulation;
    for (;;) {
      this.#fault = undefined;
      await sleep(clock, prng.between(500, 4000));
      this.#fault = { kind: prng.pick(BUCKET_FAULTS), oneIn: prng.pick([1, 1, 3]) };
      await sleep(clock, prng.between(200, prng.chance(1, 10) ? 6000 : 1500));
    }
  }

  async #send(client: GroupClient): Promise<void> {
    if (!this.isSending) return;
    const key = `record${this.#count++}`;
    const body = key.padEnd(client.runtime.random.below(8000), '.');
    const answer = await client.attemptSend(TOPIC, body, {
      properties: formatProperty('KEYS', key),
    });
    if (answer === undefined) return;
    const logOffset = Number.parseInt(answer.fields['msgId']?.slice(-16) ?? '', 16);
    this.#sent.push({ key, logOffset });
    this.worked++;
  }

  async #requireFound(
    client: GroupClient,
    key: string,
    request: 'QUERY_MESSAGE' | 'VIEW_MESSAGE_BY_ID',
    fields: Fields,
  ): Promise<void> {
    const { body, remark } = await client.readFromMaster(async () => {
      const answer = await client.ask(request, fields);
      if (answer !== undefined && !asksToRepeat(answer)) return answer;
      await client.pause(200);
      return undefined;
    });
    const bodies = Array.from(
      decodeRecords(body),
      (record) => String(record.body).split('.', 1)[0],
    );
    if (!bodies.includes(key)) this.#stage.complain(`${request} does not find ${key}: ${remark}`);
  }
}

function asksToRepeat({ code, remark = '' }: Command): boolean {
  return code === responseCodes.SYSTEM_BUSY || /Ask again later|takes too long/.test(remark);
}
