/**
 * `mqshutdown broker`: asks the servers that a start script has started on this machine to stop. Like
 * RocketMQ's script, it does not wait. Servers of `gantry up` and of other containers keep running.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { findProcess, signal } from '../../local/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { print } from '../output.ts';
import { isScriptLine } from '../role-line.ts';
import { readScriptLine } from './script-line.ts';

const ROLES = new Map([
  ['namesrv', 'nameserver'],
  ['broker', 'broker'],
  ['brokerContainer', 'container'],
  ['controller', 'controller'],
  ['proxy', 'proxy'],
]);

interface Process {
  readonly pid: number;
  readonly words: readonly string[];
}

export function shutDown(name: string, processes: readonly Process[] = listProcesses()): void {
  const role = ROLES.get(name);
  if (role === undefined) {
    const expected = [...ROLES.keys()].join(', ');
    throw new CommandError('Usage', `Cannot stop "${name}": expected one of ${expected}`);
  }
  const servers = processes
    .filter(({ words }) => rolesOf(words).includes(role))
    .flatMap(({ pid }) => findProcess(pid) ?? []);
  if (servers.length === 0) {
    const why = `none runs that mq${name.toLowerCase()} has started for this user`;
    throw new CommandError('Failed', `Cannot stop a ${role}: ${why}`);
  }
  for (const server of servers) {
    if (signal(server, 'SIGTERM')) print(`Asked the ${role} with pid ${server.pid} to stop.`);
  }
}

function rolesOf([program = '', ...rest]: readonly string[]): string[] {
  const isMain = /(?:^|\/)(?:gantry|dist\/main\.js|cli\/main\.ts)$/.test(rest[0] ?? '');
  const line = isMain ? rest.slice(1) : rest;
  if (basename(program) !== 'node' || !isScriptLine(line)) return [];
  try {
    const { role, hasProxy, assignments } = readScriptLine(line);
    const isBoth = hasProxy || assignments.some((one) => /^proxyMode=local$/i.test(one));
    return isBoth ? ['broker', 'proxy'] : [role];
  } catch (error) {
    if (error instanceof CommandError) return [];
    throw error;
  }
}

function listProcesses(): Process[] {
  if (process.platform !== 'linux') {
    const lines = execFileSync('ps', ['-xww', '-o', 'pid=,args='], { encoding: 'utf8' }).split(
      '\n',
    );
    return lines.map((line) => {
      const [pid, ...words] = line.trim().split(/ +/);
      return { pid: Number(pid), words };
    });
  }
  const own = readlinkSync('/proc/self/ns/pid');
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return pids.flatMap((pid) => {
    try {
      if (readlinkSync(`/proc/${pid}/ns/pid`) !== own) return [];
      return { pid, words: readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').slice(0, -1) };
    } catch {
      // The process has ended, or belongs to another user.
      return [];
    }
  });
}
