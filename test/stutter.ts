/**
 * Finds tests that depend on timing: `node test/stutter.ts COMMAND…` runs the command and pauses
 * each of its processes at random moments, as a busy machine does. Linux only.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

/** Marks the command's processes, also those that leave their parent. */
const MARK = `GANTRY_STUTTER=${process.pid}`;
const SEARCH_PERIOD_MS = 200;
const RUN_MS_MAX = 400;
const SIGSTOP_BIT = 1n << BigInt(constants.signals.SIGSTOP - 1);

/** Most pauses are short, so that the tests take little longer. */
const pauseMs = (): number => Math.random() * (Math.random() < 0.012 ? 2500 : 60);

/** Undefined if the process has ended. */
function readProcessFile(pid: number, name: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return undefined;
  }
}

const isMarked = (pid: number): boolean =>
  readProcessFile(pid, 'environ')?.split('\0').includes(MARK) === true;

const isStopped = (pid: number): boolean => readProcessFile(pid, 'stat')?.includes(') T ') === true;

/** Whether a test has stopped the process during our pause: the second SIGSTOP stays pending. */
function isStoppedTwice(pid: number): boolean {
  // Ask this first: before the process has stopped, the pending signal may be our own.
  if (!isStopped(pid)) return false;
  const pending = /^ShdPnd:\s+(\w+)/m.exec(readProcessFile(pid, 'status') ?? '')?.[1] ?? '0';
  return (BigInt(`0x${pending}`) & SIGSTOP_BIT) !== 0n;
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

async function stutter(pid: number, isOver: () => boolean): Promise<void> {
  while (!isOver() && isMarked(pid)) {
    // A test may have stopped the process itself.
    if (!isStopped(pid)) {
      signal(pid, 'SIGSTOP');
      await sleep(pauseMs());
      if (!isStoppedTwice(pid)) signal(pid, 'SIGCONT');
    }
    await sleep(Math.random() * RUN_MS_MAX);
  }
}

const [program, ...args] = process.argv.slice(2);
if (program === undefined) {
  process.stderr.write('usage: node test/stutter.ts COMMAND [ARGUMENT]...\n');
  process.exit(2);
}
const child = spawn('env', [MARK, program, ...args], { stdio: 'inherit' });
// This process must outlive its pauses, or it would leave processes stopped.
for (const name of ['SIGINT', 'SIGTERM'] as const) process.on(name, () => child.kill(name));

const isOver = (): boolean => child.exitCode !== null || child.signalCode !== null;
const known = new Set<number>();
const search = setInterval(() => {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  for (const pid of pids.filter((one) => !known.has(one) && isMarked(one))) {
    known.add(pid);
    void stutter(pid, isOver).finally(() => known.delete(pid));
  }
}, SEARCH_PERIOD_MS);
await once(child, 'exit');
clearInterval(search);
process.exitCode = child.exitCode ?? 1;
