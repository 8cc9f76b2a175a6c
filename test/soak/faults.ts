/** The faults of a soak, one at a time. The same seed draws the same faults, but elections vary. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Prng } from '../../simulation/mod.ts';
import { linkFaults } from '../chaos/faults/links.ts';
import type { Member } from '../chaos/member.ts';
import type { SecuredCluster } from './secured-cluster.ts';

export interface Strike {
  readonly name: string;
  /** The server that it ends. */
  readonly ends?: Member;
  /** Afterwards, the servers that do not run must be started. */
  readonly play: () => Promise<void>;
}

type Draw = (servers: SecuredCluster, random: Prng) => Strike;

export const faults: Readonly<Record<string, Draw>> = {
  kill(servers, random) {
    const [ends, downMs] = [drawMortal(servers, random), random.between(0, 5000)];
    return { name: ends.name, ends, play: () => ends.kill().then(() => sleep(downMs)) };
  },
  restart(servers, random) {
    const ends = drawMortal(servers, random);
    return { name: ends.name, ends, play: () => ends.restart() };
  },
  freeze({ cluster, members }, random) {
    const [any, pauseMs] = [random.pick(members), random.between(500, 6000)];
    const member = random.chance(1, 2) ? cluster.master : any;
    return { name: member.name, play: () => member.pause(pauseMs) };
  },
  links({ cluster }, random) {
    const { name, begin, lastsMs, end } = random.pick(linkFaults.filter((it) => !it.brokerCount));
    const play = async (): Promise<void> => {
      await begin(cluster);
      await sleep(lastsMs);
      await end?.(cluster);
    };
    return { name, play };
  },
};

/** Half of the time it is the master, if that may be ended. */
function drawMortal({ cluster, lasting, members }: SecuredCluster, random: Prng): Member {
  const any = random.pick(members.filter((member) => !lasting.includes(member)));
  return random.chance(1, 2) && !lasting.includes(cluster.master) ? cluster.master : any;
}
