/** What a growing history costs: the memory of the master, and the time until a new replica is in sync. */
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { startController, waitForMaster } from '../../processes/controller.ts';
import { makeTopics } from '../admin.ts';
import { BENCH_TOPIC } from '../frames.ts';
import { memoryOf, peakMemoryDuring, settleDisk } from '../machine.ts';
import { Broker, type BrokerPlan, describe, MIB, NETWORK, type Rig } from './rig.ts';

const CONTROLLER = `${NETWORK}.250:9878`;
const GROUP = 'history';
const LARGE = { bodyBytes: 128 * 1024 };
/** Of a file. So much of the log is on the disk at each step. */
const LOCAL_SHARE = 0.25;

export async function growHistory(rig: Rig): Promise<void> {
  rig.stack.use(startController(CONTROLLER, `${rig.folder}/controller`));
  const plan = {
    fileBytes: rig.bytes,
    endpoint: `http://127.0.0.1:${rig.s3.plainPort}`,
    options: { brokerName: GROUP, enableControllerMode: true, controllerAddr: CONTROLLER },
  };
  const master = await Broker.start(rig, plan);
  await waitForMaster(CONTROLLER, GROUP, 1);
  await makeTopics(master.place.address, [BENCH_TOPIC]);
  const { pid } = master.target;
  let filled = 0;
  for (const files of rig.files) {
    // The next file is filled while one is uploaded.
    for (; filled < files - 1; await master.whenRemoved(1)) {
      await master.fill(++filled * rig.bytes, LARGE);
    }
    const last = master.fill((files + LOCAL_SHARE) * rig.bytes, LARGE);
    const [, uploading] = await peakMemoryDuring(
      [pid],
      last.then(() => master.whenRemoved()),
    );
    const [, reading] = await peakMemoryDuring([pid], master.catchUp({ seconds: rig.seconds }));
    await sleep(1000 * rig.seconds);
    const mib = [uploading, reading, memoryOf(pid)].map((one) => one.anonymousMiB.toFixed(0));
    console.log(`  ${(files * rig.bytes) / MIB} MiB in the bucket`);
    console.log(`    memory, MiB: ${mib[0]} uploading, ${mib[1]} reading, ${mib[2]} afterwards`);
    await timeReplicas(rig, plan);
  }
}

async function timeReplicas(rig: Rig, plan: BrokerPlan): Promise<void> {
  const [timesMs, copiedMiB]: [number[], number[]] = [[], []];
  for (let round = 0; round < rig.rounds; round++) {
    settleDisk();
    const startMs = performance.now();
    const replica = await Broker.start(rig, plan);
    await waitForMaster(CONTROLLER, GROUP, 2);
    timesMs.push(performance.now() - startMs);
    const { end, start } = await replica.readOffsets();
    copiedMiB.push((end - start) / MIB);
    await replica[Symbol.asyncDispose]();
    rmSync(replica.place.folder, { recursive: true });
    await waitForMaster(CONTROLLER, GROUP, 1);
  }
  console.log(`    empty replica in sync, ms: ${describe(timesMs)}, MiB: ${describe(copiedMiB)}`);
}
