/** `gantry migrate tiered-store`: converts RocketMQ's tiered store of a stopped broker. */
import { resolve } from 'node:path';
import {
  brokerSchema,
  bucketOf,
  convertTieredStore,
  offlineStoreOptions,
  withStoredNames,
} from '../../broker/mod.ts';
import { openBucket } from '../../network/bucket/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { isKnown, readSettingsFile } from '../../runtime/config/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { configuration, readBytes, workingFolder } from '../configuration.ts';
import { Progress, print } from '../output.ts';
import { table } from '../table.ts';

interface TieredStoreFlags {
  readonly configFile: string;
  readonly acceptLosses?: boolean;
}

export async function convert({ acceptLosses, configFile }: TieredStoreFlags): Promise<void> {
  const runtime = nodeRuntime();
  const { config, given } = configuration(brokerSchema, { file: configFile, assignments: [] });
  const settings = readSettings(configFile);
  // Earlier releases of RocketMQ spell the key `tieredStoreFilepath`, with a small `p`.
  const folder = settings.get('tieredStoreFilePath') ?? settings.get('tieredStoreFilepath');
  if (folder === undefined) {
    const reason = `${configFile} has no tieredStoreFilePath. Expected all keys that RocketMQ had`;
    throw new CommandError('Refused', `Cannot convert the tiered store: ${reason}`);
  }
  const progress = new Progress();
  const topics = await convertTieredStore({
    runtime,
    config: withStoredNames(runtime, config, given),
    storeOptions: offlineStoreOptions(config),
    settings,
    tierFolder: resolve(workingFolder(), folder),
    acceptsLosses: acceptLosses === true,
    open: () => openBucket(runtime, bucketOf(config, 'tier')),
    tell: (line) => progress.line(line),
  });
  const rows = topics.map(({ bytes, expired, messages, topic }) =>
    [topic, messages, bytes, expired].map(String),
  );
  print(
    rows.length === 0
      ? 'No message is left to convert.'
      : table(['TOPIC', 'MESSAGES', 'BYTES', 'EXPIRED'], rows),
  );
  if (topics.some(({ expired }) => expired > 0)) {
    print(
      'Expired messages are older than the retention time. To read them, raise tierRetentionHours before the first start.',
    );
  }
  print(`Gantry can now open ${config.storePathRootDir}.`);
}

function readSettings(name: string): Map<string, string> {
  const file = { name, text: readBytes(name) };
  const { settings } = readSettingsFile(file, (key) => isKnown(brokerSchema, key));
  return new Map(settings.map(({ key, raw }) => [key, raw.trim()]));
}
