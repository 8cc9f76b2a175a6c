/** What servers use for a message, by process and thread, from the counters of the kernel. */
import { existsSync, readdirSync } from 'node:fs';
import { readOrEmpty } from './machine.ts';

/** All for one message. The server with the most CPU time counts as the master. */
export interface Usage {
  /** The first thread of the master, which in Node runs the event loop. */
  readonly mainThreadUs: number;
  readonly masterUs: number;
  /** The busiest first. */
  readonly replicasUs: readonly number[];
  /** How often a thread of any server went to sleep, and so had to be woken. */
  readonly wakeUps: number;
  /** System calls of all servers that read or write. The kernel counts no others for free. */
  readonly calls: number;
}

interface ThreadCounters {
  readonly cpuUs: number;
  readonly sleeps: number;
}

interface ServerCounters {
  readonly calls: number;
  /** By the id of the thread. */
  readonly threads: ReadonlyMap<number, ThreadCounters>;
}

export interface Reading {
  readonly atMs: number;
  /** By the id of the process. */
  readonly servers: ReadonlyMap<number, ServerCounters>;
}

export function takeReading(pids: readonly number[]): Reading {
  return { atMs: performance.now(), servers: new Map(pids.map((pid) => [pid, readServer(pid)])) };
}

/** Threads that end between the two readings are left out. Without two readings all is NaN. */
export function usageBetween([first, last]: readonly Reading[], perSecond: number): Usage {
  const messages = (perSecond * ((last?.atMs ?? NaN) - (first?.atMs ?? NaN))) / 1000;
  const servers = [...(last?.servers ?? [])].map(([pid, { calls, threads }]) => {
    const earlier = first?.servers.get(pid);
    const growth = (key: keyof ThreadCounters, ids = [...threads.keys()]): number =>
      sum(ids.map((id) => (threads.get(id)?.[key] ?? 0) - (earlier?.threads.get(id)?.[key] ?? 0)));
    return {
      cpuUs: growth('cpuUs'),
      mainUs: growth('cpuUs', [pid]),
      sleeps: growth('sleeps'),
      calls: calls - (earlier?.calls ?? 0),
    };
  });
  const [master, ...replicas] = servers.toSorted((one, other) => other.cpuUs - one.cpuUs);
  const each = (total = NaN): number => (messages > 0 ? total / messages : NaN);
  return {
    mainThreadUs: each(master?.mainUs),
    masterUs: each(master?.cpuUs),
    replicasUs: replicas.map(({ cpuUs }) => each(cpuUs)),
    wakeUps: each(sum(servers.map(({ sleeps }) => sleeps))),
    calls: each(sum(servers.map(({ calls }) => calls))),
  };
}

function readServer(pid: number): ServerCounters {
  const tasks = `/proc/${pid}/task`;
  const threads = new Map<number, ThreadCounters>();
  for (const id of existsSync(tasks) ? readdirSync(tasks) : []) {
    const cpuUs = Number.parseInt(readOrEmpty(`${tasks}/${id}/schedstat`), 10) / 1000;
    const sleeps = numberOf(readOrEmpty(`${tasks}/${id}/status`), 'voluntary_ctxt_switches');
    if (!Number.isNaN(cpuUs + sleeps)) threads.set(Number(id), { cpuUs, sleeps });
  }
  const io = readOrEmpty(`/proc/${pid}/io`);
  return { calls: numberOf(io, 'syscr') + numberOf(io, 'syscw'), threads };
}

const numberOf = (text: string, key: string): number =>
  Number(new RegExp(`^${key}:\\s+(\\d+)`, 'm').exec(text)?.[1]);

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
