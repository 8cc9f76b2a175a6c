/** Servers that are killed, frozen or restarted, and planned changes of the master. */

import { setTimeout as sleep } from 'node:timers/promises';
import { brokerRequests } from '../../../protocol/mod.ts';
import { checkOutEarlierRelease } from '../../processes/earlier-release.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';
import { addressOf, type Cluster } from '../cluster.ts';
import { killAll, type Options } from '../member.ts';
import { type Fault, silentMaster } from './fault.ts';

function thawAll({ members }: Cluster): void {
  for (const member of members) member.thaw();
}

const FULL_LOAD = 20_000;
/** Senders are answered as soon as the master has the message. */
const withoutReplicas: Options = { allAckInSyncStateSet: false, minInSyncReplicas: 1 };

export const processFaults: readonly Fault[] = [
  { name: 'master killed', begin: ({ master }) => master.kill(), lastsMs: 1000 },
  { name: 'planned handover', begin: handOver, lastsMs: 0 },
  {
    name: 'planned handover, senders do not wait for replicas',
    settings: withoutReplicas,
    begin: handOver,
    lastsMs: 0,
  },
  {
    name: 'planned handover at full load',
    fullLoad: FULL_LOAD,
    begin: handOver,
    lastsMs: 0,
  },
  {
    name: 'planned handover at full load, senders do not wait for replicas',
    fullLoad: FULL_LOAD,
    settings: withoutReplicas,
    begin: handOver,
    lastsMs: 0,
  },
  { name: 'slave killed', begin: ({ slave }) => slave.kill(), lastsMs: 1000 },
  {
    name: 'slave killed, consumers read from slaves',
    settings: { slaveReadEnable: true, accessMessageInMemoryMaxRatio: 0 },
    begin: ({ slave }) => slave.kill(),
    lastsMs: 1000,
  },
  { name: 'slave frozen', begin: ({ slave }) => slave.freeze(), lastsMs: 4000, end: thawAll },
  {
    name: 'master frozen',
    // On one machine it would keep the address of the group.
    needs: 'namespaces',
    begin: ({ master }) => master.freeze(),
    ...silentMaster,
    end: thawAll,
  },
  { name: 'leading controller killed', begin: ({ leader }) => leader.kill(), lastsMs: 1000 },
  {
    name: 'leading controller and master killed',
    begin: ({ leader, master }) => killAll([leader, master]),
    lastsMs: 1000,
  },
  {
    name: 'all controllers down',
    begin: ({ controllers }) => killAll(controllers),
    lastsMs: 3000,
  },
  {
    name: 'all controllers and the master down',
    begin: ({ controllers, master }) => killAll([...controllers, master]),
    lastsMs: 1000,
    stopsService: true,
  },
  {
    name: 'rolling restart',
    begin: async (cluster) => {
      for (const member of cluster.members) {
        await member.restart();
        await cluster.heal();
      }
    },
    lastsMs: 0,
    isSlow: true,
  },
  {
    name: 'rollback to 0.2.0 and upgrade, with a master killed after each broker',
    begin: async (cluster) => {
      using folder = new Scratch();
      for (const checkout of [checkOutEarlierRelease(folder.path, '0.2.0'), undefined]) {
        for (const member of cluster.members) {
          member.checkout = checkout;
          await member.restart();
          await cluster.heal();
          if (member.role === 'broker') await cluster.master.kill();
          await cluster.heal();
        }
      }
    },
    lastsMs: 0,
    isSlow: true,
  },
  {
    name: 'ten masters killed in a row',
    begin: async (cluster) => {
      for (let count = 0; count < 10; count++) {
        await cluster.master.kill();
        await cluster.heal();
      }
    },
    lastsMs: 0,
    isSlow: true,
  },
  {
    name: 'anything killed or frozen at any time',
    begin: strikeAtRandom,
    lastsMs: 0,
    end: thawAll,
    stopsService: true,
    isSlow: true,
  },
];

/** As `gantry admin broker hand-over` does it. */
async function handOver({ master }: Cluster): Promise<void> {
  using wire = await Wire.connect(addressOf(master));
  const { code, remark } = await wire.call({ code: brokerRequests.HAND_OVER.code });
  if (code !== 0) throw new Error(`${master.name} does not hand over: ${remark}`);
}

/** Half a minute in which up to all servers are dead or frozen at once. */
async function strikeAtRandom(cluster: Cluster): Promise<void> {
  const { brokers, members } = cluster;
  const victims = [...members, ...brokers, ...brokers];
  for (let count = 0; count < 30; count++) {
    const member = victims[Math.floor(Math.random() * victims.length)];
    const deed = Math.random();
    if (deed < 0.4) await member?.kill();
    else if (deed < 0.6) member?.freeze();
    else {
      thawAll(cluster);
      for (const other of members) if (Math.random() < 0.5) other.start();
    }
    await sleep(Math.random() * 2000);
  }
}
