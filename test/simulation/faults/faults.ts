/** The faults of a host, one row each: how it begins, how long it lasts, how it ends. */

import type { Prng } from '../core/prng.ts';
import type { Host } from '../host.ts';
import type { Simulation } from '../simulation.ts';

interface Target {
  readonly simulation: Simulation;
  readonly host: Host;
  /** The hosts that a partition separates from this one. */
  readonly peers: readonly string[];
}

interface Fault {
  /** Shortest and longest duration; absent if the fault needs no end. */
  readonly lastsMs?: readonly [number, number];
  /** Returns a function that ends the fault. */
  readonly begin: (target: Target, prng: Prng) => (() => void) | undefined;
}

const table = {
  'power cut': {
    lastsMs: [1, 300],
    begin({ host }) {
      host.crash();
      return () => start(host);
    },
  },
  kill: {
    lastsMs: [1, 100],
    begin({ host }) {
      host.kill();
      return () => start(host);
    },
  },
  /** A process that stays away until others have taken over its work. */
  outage: {
    lastsMs: [500, 5_000],
    begin({ host }) {
      host.kill();
      return () => start(host);
    },
  },
  /** Breaks any connection, perhaps one of other hosts. */
  reset: {
    begin({ simulation }) {
      simulation.network.resetAny();
      return undefined;
    },
  },
  'full disk': {
    lastsMs: [50, 600],
    begin({ host: { diskFaults } }) {
      diskFaults.full = true;
      return () => {
        diskFaults.full = false;
      };
    },
  },
  'failing syncs': {
    lastsMs: [5, 100],
    begin({ host: { diskFaults } }) {
      diskFaults.syncFails = true;
      return () => {
        diskFaults.syncFails = false;
      };
    },
  },
  'slow disk': {
    lastsMs: [100, 1_000],
    begin({ host: { diskFaults } }, prng) {
      const { syncUsMax } = diskFaults;
      diskFaults.syncUsMax = prng.between(20_000, 400_000);
      return () => {
        diskFaults.syncUsMax = syncUsMax;
      };
    },
  },
  pause: {
    begin({ host }, prng) {
      host.pause(prng.between(50, 1_500));
      return undefined;
    },
  },
  partition: {
    lastsMs: [100, 1_500],
    begin: ({ simulation, host, peers }, prng) =>
      simulation.network.partition(prng.pick(peers), host.name, prng.chance(1, 3)),
  },
  /** Cuts the host off from all others, possibly in one direction only. */
  isolation: {
    lastsMs: [300, 4_000],
    begin({ simulation: { network }, host: { name }, peers }, prng) {
      const isOneWay = prng.chance(1, 3);
      const isHeard = prng.chance(1, 2);
      const ends = peers.map((peer) =>
        isHeard ? network.partition(name, peer, isOneWay) : network.partition(peer, name, isOneWay),
      );
      return () => {
        for (const end of ends) end();
      };
    },
  },
  /** For all hosts, not for this one alone. */
  'slow network': {
    lastsMs: [100, 2_000],
    begin({ simulation: { network } }, prng) {
      const addedUs = prng.between(10_000, 200_000);
      network.faults.delayUsMax += addedUs;
      return () => {
        network.faults.delayUsMax -= addedUs;
      };
    },
  },
  /** Forwards or back; it is not undone. */
  'clock jump': {
    begin({ host: { wallClock } }, prng) {
      wallClock.offsetMs += prng.between(-5_000, 5_000);
      return undefined;
    },
  },
} as const satisfies Record<string, Fault>;

export type Trouble = keyof typeof table;
export const faults: Readonly<Record<Trouble, Fault>> = table;

/** Starts the host, unless it was already restarted. */
function start(host: Host): void {
  if (!host.isRunning) host.restart();
}
