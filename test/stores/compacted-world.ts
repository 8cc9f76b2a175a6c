/** A broker on the simulated runtime with a compacted topic, tiny files and a log that expires at once. */
import { decodeRecords, parseProperties, responseCodes } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { type BrokerWorld, pullHeader, sendHeader } from '../fakes/broker-world.ts';
import { topicOf } from '../simulation/life/group-client.ts';

export const ALL_HOURS = `deleteWhen=${Array.from({ length: 24 }, (_, hour) => hour).join(';')}`;
export const COMPACTING = [
  ALL_HOURS,
  'fileReservedTime=0',
  'cleanResourceInterval=1000',
  'mappedFileSizeCommitLog=65536',
  'compactionScheduleInternal=3000',
  'compactionMappedFileSize=4096',
  'compactionCqMappedFileSize=460',
];

export type Asker = Pick<BrokerWorld, 'ask' | 'runtime'>;

export function setTopic(
  { ask }: Asker,
  attributes = '+cleanup.policy=COMPACTION',
  topic = 'orders',
) {
  return ask('UPDATE_AND_CREATE_TOPIC', topicOf(topic, attributes));
}

/** Sends messages that are given as `key=body`. */
export async function put({ ask }: Asker, messages: readonly string[], more = ''): Promise<void> {
  for (const message of messages) {
    const [key, body = ''] = message.split('=');
    const header = sendHeader({ properties: `KEYS\u0001${key}\u0002${more}` });
    const { code, remark } = await ask('SEND_MESSAGE', header, Buffer.from(body));
    if (code !== responseCodes.SUCCESS) throw new Error(remark);
  }
}

/** Fills several files of the log, and waits for a checkpoint, a compaction and the retention. */
export async function rollLog({ ask, runtime }: Asker): Promise<void> {
  for (let count = 0; count < 15; count++) {
    await ask('SEND_MESSAGE', sendHeader({ topic: 'others' }), Buffer.alloc(10_000, 'o'));
  }
  await sleep(runtime.clock, 15_000);
}

/** The queue as a consumer gets it: `offset key=body`. */
export async function readKeys(
  { ask, runtime }: Asker,
  fields: Parameters<typeof pullHeader>[0] = {},
): Promise<string[]> {
  const shown: string[] = [];
  for (let { queueOffset = 0 } = fields; ;) {
    const answer = await ask('PULL_MESSAGE', pullHeader({ ...fields, queueOffset }));
    if (answer.fields['maxOffset'] === undefined) throw new Error(answer.remark);
    for (const { body, properties, queueOffset: offset } of decodeRecords(answer.body)) {
      shown.push(`${offset} ${parseProperties(properties).get('KEYS')}=${body.toString()}`);
    }
    queueOffset = Number(answer.fields['nextBeginOffset']);
    if (queueOffset >= Number(answer.fields['maxOffset'])) return shown;
    if (answer.code === responseCodes.PULL_NOT_FOUND) await sleep(runtime.clock, 500);
  }
}
