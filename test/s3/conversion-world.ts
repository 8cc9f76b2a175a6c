/** A simulated machine with a store that RocketMQ has tiered. */
import { brokerSchema, convertTieredStore, offlineStoreOptions } from '../../broker/mod.ts';
import { type DecodedRecord, decodeRecord, decodeRecords } from '../../protocol/mod.ts';
import { loadConfig } from '../../runtime/config/mod.ts';
import type { Disk } from '../../runtime/mod.ts';
import { STORE } from '../simulation/clusters/servers.ts';
import { LOG_FILE_BYTES } from '../simulation/life/cluster.ts';
import type { Host } from '../simulation/mod.ts';
import { KEY_PATH, keyLine } from '../stores/keys.ts';
import { TIER, TieredByRocketmq } from '../stores/tiered-by-rocketmq.ts';
import { PLACE, TIERED, TierWorld } from './tier-world.ts';

export const CONVERTED = [...TIERED, 'tierRetentionHours=72'];
const SIZES = [`mappedFileSizeCommitLog=${LOG_FILE_BYTES}`, 'mappedFileSizeConsumeQueue=2000'];

export interface ConversionWish {
  readonly host?: Host;
  readonly settings?: readonly string[];
  readonly acceptsLosses?: boolean;
}

export class ConversionWorld extends TierWorld {
  readonly rocketmq = new TieredByRocketmq();
  readonly host: Host;
  /** What the conversions have said, without their progress. */
  readonly told: string[] = [];

  constructor(seed = 1, isGroup = false) {
    super(seed);
    if (!isGroup) for (const controller of this.controllers) controller.kill();
    this.host = isGroup ? (this.machines[0] as Host) : this.newHost();
    this.simulation.mounted.set(KEY_PATH, () => keyLine(1));
  }

  /** Adds a message to each queue in each round. The rounds end now, `stepMs` apart. */
  produce(queues: readonly string[], rounds: number, stepMs = 0): void {
    for (let left = rounds; left > 0; left--) {
      for (const queue of queues) this.rocketmq.add(queue, this.nowMs - (left - 1) * stepMs);
    }
  }

  /** Writes RocketMQ's files. The result can change them until the next process starts. */
  async stopRocketmq(host = this.host): Promise<Disk> {
    const { disk } = host.boot();
    await this.simulation.settle(this.rocketmq.write(disk));
    return disk;
  }

  beginConversion({ acceptsLosses = false, host = this.host, settings = [] }: ConversionWish = {}) {
    const runtime = host.boot();
    const own = [`storePathRootDir=${STORE}`, 'brokerName=group', 'maxMessageSize=32768'];
    const { config } = loadConfig(brokerSchema, {
      host: { name: host.name, address: host.address, homeFolder: '/data', environment: {} },
      assignments: [...own, ...SIZES, ...CONVERTED, ...settings],
    });
    return convertTieredStore({
      runtime,
      config,
      storeOptions: offlineStoreOptions(config),
      acceptsLosses,
      settings: new Map(settings.map((line) => line.split('=') as [string, string])),
      tierFolder: TIER,
      open: () => Promise.resolve(this.bucket.openedBy(host.name, runtime.clock)),
      tell: (line) => void (line.startsWith('Converted') || this.told.push(line)),
    });
  }

  convert(wish?: ConversionWish) {
    return this.simulation.settle(this.beginConversion(wish));
  }

  startGantry(settings: readonly string[] = [], host = this.host): Promise<Host> {
    return this.startAlone([...CONVERTED, ...settings], host);
  }

  /** All records that a consumer gets from `TOPIC/QUEUE`. */
  async recordsOf(queue: string, host = this.host) {
    const [topic = '', queueId = ''] = queue.split('/');
    const terms = { ...PLACE, topic, queueId, sysFlag: 4, subscription: '*', subVersion: 0 };
    const usual = { ...terms, maxMsgNums: 32, commitOffset: 0, suspendTimeoutMillis: 0 };
    const records = [];
    for (let queueOffset = 0; ;) {
      const { body, fields } = await this.call(host, 'PULL_MESSAGE', { ...usual, queueOffset });
      records.push(...decodeRecords(body));
      const next = Number(fields['nextBeginOffset']);
      if (next <= queueOffset) return records;
      queueOffset = next;
    }
  }

  /** By queue, the records that are served and those that RocketMQ took, without their log offsets. */
  async compare(host = this.host) {
    const [served, taken] = [new Map<string, string[]>(), new Map<string, string[]>()];
    for (const [queue, { messages }] of this.rocketmq.queues) {
      const records = messages.map(({ record }) => fieldsOf(decodeRecord(record)));
      served.set(queue, (await this.recordsOf(queue, host)).map(fieldsOf));
      taken.set(queue, records);
    }
    return [served, taken] as const;
  }
}

function fieldsOf(record: DecodedRecord): string {
  const { bodyCrc, properties, queueOffset, size, storeTimestamp } = record;
  return [
    queueOffset,
    storeTimestamp,
    size,
    bodyCrc,
    properties,
    record.body.toString().trim(),
  ].join();
}
