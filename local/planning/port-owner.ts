/** Finds out which process listens on an address of this machine, if the system shows that. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { createServer } from 'node:net';
import { formatIp } from '../../protocol/mod.ts';
import { CommandError, hint } from '../../runtime/command/mod.ts';
import { type Address, formatAddress } from '../../runtime/mod.ts';
import { StateFolder } from '../state-folder.ts';

export async function canBind(host: string): Promise<boolean> {
  return (await listenError({ host, port: 0 })) === undefined;
}

export async function isFree(address: Address): Promise<boolean> {
  return (await listenError(address)) === undefined;
}

const REASONS: Readonly<Record<string, string>> = {
  EADDRNOTAVAIL: 'it is not an address of this machine',
  ENOTFOUND: 'there is no such host name',
  EACCES: 'this user may not use the port',
};

/**
 * Throws a helpful error if `address` cannot be listened on. It is no error if the process with the pid
 * `owner` listens there, because that process will be stopped before the address is needed.
 */
export async function requireFree(address: Address, remedy: string, owner?: number): Promise<void> {
  const code = await listenError(address);
  if (code === undefined) return;
  const where = formatAddress(address);
  if (code !== 'EADDRINUSE') {
    const message = `Cannot listen on ${where}: ${REASONS[code] ?? code}; ${remedy}`;
    throw new CommandError('PortInUse', message);
  }
  const { pid, what, remedy: end } = findPortOwner(address) ?? { what: 'another process' };
  if (pid !== undefined && pid === owner) return;
  const message = `Cannot listen on ${where}: ${what} does already; ${end ?? 'stop it'}, or ${remedy}`;
  throw new CommandError('PortInUse', message);
}

interface PortOwner {
  readonly pid?: number;
  /** Describes the process: `process 4711 (java -cp …)`, or a pod and its local cluster. */
  readonly what: string;
  readonly remedy?: string;
}

function listenError(address: Address): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen({ ...address, exclusive: true }, () => {
      server.close(() => resolve(undefined));
    });
  });
}

/** Returns undefined if no process listens there, or if the system does not reveal the process. */
function findPortOwner(address: Address): PortOwner | undefined {
  try {
    return process.platform === 'linux' ? fromProc(address) : fromLsof(address);
  } catch {
    return undefined;
  }
}

const LISTENING = '0A';

function fromProc(address: Address): PortOwner | undefined {
  const inodes = ['/proc/net/tcp', '/proc/net/tcp6'].flatMap((path) =>
    readFileSync(path, 'utf8')
      .split('\n')
      .slice(1)
      .map((line) => line.trim().split(/\s+/))
      .filter(([, local = '', , state]) => state === LISTENING && listensOn(local, address))
      .map((fields) => fields[9] ?? ''),
  );
  const wanted = new Set(inodes.map((inode) => `socket:[${inode}]`));
  const pid = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .find((name) => hasOpen(name, wanted));
  if (pid === undefined) return undefined;
  const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
  return {
    pid: Number(pid),
    ...(findOwnPod(words, pid) ?? {
      what: `process ${pid} (${shortened(words.join(' ').trim())})`,
    }),
  };
}

/**
 * Finds out whether the process is a pod of any local cluster, in any state folder. A pod's command
 * line contains a path inside its cluster's folder.
 */
function findOwnPod(words: readonly string[], pid: string): PortOwner | undefined {
  for (const word of words) {
    const [, state, name, pod] = /^(.+)\/([^/]+)\/pods\/([^/]+)\//.exec(word) ?? [];
    if (state === undefined || name === undefined) continue;
    const what = `pod ${pod} of the local cluster ${name} in ${state}`;
    if (new StateFolder(state, name).exists()) {
      return { what, remedy: `stop it with \`${hint('down', { name, state })}\`` };
    }
    const roles = ['broker', 'nameserver', 'proxy', 'dashboard'];
    if (!words.some((one) => roles.includes(one))) continue;
    const remedy = `it ends in a moment, or with \`kill ${pid}\``;
    return { what: `${what}, which has been deleted,`, remedy };
  }
  return undefined;
}

/** Parses `0100007F:2694`: the address as 32-bit words in the machine's byte order, then the port. */
function listensOn(local: string, { host, port }: Address): boolean {
  const [hex = '', hexPort = ''] = local.split(':');
  if (Number.parseInt(hexPort, 16) !== port) return false;
  const isMapped = /^0{16}FFFF0000/i.test(hex);
  const bytes = Buffer.from(isMapped ? hex.slice(-8) : hex, 'hex').swap32();
  return /^0*$/.test(hex) || formatIp(bytes) === host;
}

function hasOpen(pid: string, wanted: ReadonlySet<string>): boolean {
  try {
    const folder = `/proc/${pid}/fd`;
    return readdirSync(folder).some((name) => wanted.has(readlinkSync(`${folder}/${name}`)));
  } catch {
    // The process has ended, or belongs to another user.
    return false;
  }
}

function fromLsof({ port }: Address): PortOwner | undefined {
  const options = ['-nP', `-iTCP:${port}`, '-sTCP:LISTEN', '-Fpc'];
  const answer = execFileSync('lsof', options, { encoding: 'utf8' });
  const pid = /^p(\d+)$/m.exec(answer)?.[1];
  const what = `process ${pid} (${/^c(.*)$/m.exec(answer)?.[1] ?? ''})`;
  return pid === undefined ? undefined : { pid: Number(pid), what };
}

function shortened(command: string): string {
  return command.length > 60 ? `${command.slice(0, 60)}…` : command;
}
