/** Emulates the usual health checks in RocketMQ Compose files, without the programs that they call. */
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { CommandError, DEFAULT_STATE } from '../../runtime/command/mod.ts';
import { CHECK_TIMEOUT_MS } from '../commands/health.ts';

type Parts = Readonly<Record<string, string | undefined>>;

const CHECKS: readonly (readonly [RegExp, (parts: Parts) => Promise<void>])[] = [
  [/^nc (?:-[zv]+ |-[zv]*w ?\d+ )+(?<host>\S+) (?<port>\d+)$/, requireListener],
  [/^(?:(?:echo|cat|true|:) +)?\/dev\/tcp\/(?<host>[^/]+)\/(?<port>\d+)$/, requireListener],
  [/^(?:netstat|ss) -\w+ \| grep (?:-[qw]+ )?:?(?<port>\d+) ?$/, requireListener],
  [
    /^(?:\S*\/)?mqadmin clusterList(?: -n (?<nameserver>\S+))?(?: \| grep (?:-q )?(?<wanted>\w[\w.:-]*))?$/,
    listBrokers,
  ],
];

/** Finds the check that matches the command. The check rejects if the server is not healthy. */
export function findHealthCheck(words: readonly string[]): (() => Promise<void>) | undefined {
  for (const [form, check] of CHECKS) {
    const parts = form.exec(words.join(' '))?.groups;
    if (parts !== undefined) return () => check(parts);
  }
  return undefined;
}

async function requireListener({ host = '127.0.0.1', port }: Parts): Promise<void> {
  try {
    const signal = AbortSignal.timeout(CHECK_TIMEOUT_MS);
    const socket = createConnection({ host, port: Number(port), signal });
    await once(socket, 'connect');
    socket.destroy();
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    throw new CommandError('Failed', `Cannot connect to ${host}:${port}: ${code}`, { cause });
  }
}

async function listBrokers({ nameserver, wanted }: Parts): Promise<void> {
  const { invoke } = await import('../admin/invoke.ts');
  const { withConnection } = await import('../admin/connection.ts');
  const options = {
    output: 'table',
    state: DEFAULT_STATE,
    ...(nameserver && { nameserver }),
  } as const;
  await invoke(options, async (invocation) => {
    const { brokers } = await withConnection(invocation, ({ admin }) => admin.clusterInfo());
    const rows = [...brokers.values()].flatMap(({ cluster, brokerName, addresses }) =>
      Array.from(addresses, ([id, address]) => `${cluster} ${brokerName} ${id} ${address}`),
    );
    const lines = ['#Cluster Name #Broker Name #BID #Addr', ...rows];
    const found = lines.filter((line) => line.includes(wanted ?? ''));
    if (found.length === 0) throw new CommandError('Failed', `No broker matches "${wanted}"`);
    invocation.print(found.join('\n'));
  });
}
