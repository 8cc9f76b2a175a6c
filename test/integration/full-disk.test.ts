/** On a full disk, sends are refused, reads continue, and no acknowledged message is lost. */
import { expect, test } from 'vitest';
import type { BrokerPlace, BrokerProcess } from '../processes/broker-process.ts';
import { startBroker } from '../processes/gantry.ts';
import { pullFields, sendFields } from '../processes/message-fields.ts';
import { SmallDisk } from '../processes/small-disk.ts';
import { Wire } from '../processes/wire.ts';

const SEND_MESSAGE_V2 = 310;
const PULL_MESSAGE = 11;
const SERVICE_NOT_AVAILABLE = 14;
const DISK_BYTES = 24 << 20;
const SEGMENT_BYTES = 1 << 20;

/**
 * Without the right to mount, the broker gets limits at which this machine's disk already counts as
 * full. The refusals are the same, but no write fails.
 */
function placeOn(disk: SmallDisk): BrokerPlace {
  const ratios = disk.mounted
    ? { diskSpaceWarningLevelRatio: 99, diskSpaceCleanForciblyRatio: 98 }
    : {
        diskSpaceWarningLevelRatio: 35,
        diskSpaceCleanForciblyRatio: 30,
        diskMaxUsedSpaceRatio: 10,
      };
  return {
    address: '127.0.33.1:10911',
    folder: disk.path,
    options: { mappedFileSizeCommitLog: SEGMENT_BYTES, ...ratios },
  };
}

async function send(wire: Wire, number: number): Promise<number> {
  const fields = sendFields('Filled', 0, 1);
  const body = Buffer.alloc(50_000, `${number} `);
  return (await wire.call({ code: SEND_MESSAGE_V2, fields, body })).code;
}

/** The number of messages that can be pulled from the start of the queue. */
async function pulled({ address }: BrokerProcess): Promise<number> {
  using wire = await Wire.connect(address);
  for (let offset = 0; ;) {
    const fields = pullFields('Filled', 0, offset);
    const answer = await wire.call({ code: PULL_MESSAGE, fields });
    if (answer.code !== 0) return offset;
    offset = Number(answer.fields['nextBeginOffset']);
  }
}

test('a full disk refuses sends with 14, serves what it holds, and loses nothing acknowledged', async () => {
  await using disk = await SmallDisk.make(DISK_BYTES);
  const place = placeOn(disk);
  let acknowledged = 0;
  {
    await using broker = await startBroker(place);
    using wire = await Wire.connect(broker.address);
    const refusals: number[] = [];
    for (let n = 0; refusals.length < 20 && n < 2000; n++) {
      const code = await send(wire, n);
      if (code === 0) acknowledged++;
      else refusals.push(code);
    }
    expect(new Set(refusals)).toEqual(new Set([SERVICE_NOT_AVAILABLE]));
    expect(await pulled(broker)).toBe(acknowledged);
    expect(broker.process.exit).toBeUndefined();
    await broker.process.stop('SIGKILL');
  }
  await using again = await startBroker(place);
  expect(await pulled(again)).toBe(acknowledged);
});
