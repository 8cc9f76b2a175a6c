/** Measures two sites with a delayed link. It starts itself again in the namespace of the clients. */
import { spawnSync } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { parseArgs } from 'node:util';
import { Scratch } from '../../processes/scratch.ts';
import { cold, cost, frozen } from './cost.ts';
import { disaster } from './disaster.ts';
import { Link, makeNamespaces, SITES } from './network.ts';
import { retention } from './retention.ts';
import { Sites } from './sites.ts';
import { switchover } from './switchover.ts';
import { throughput } from './throughput.ts';

type Part = (sites: Sites, rounds: number) => Promise<void>;

const parts = new Map<string, Part>(
  Object.entries({ disaster, throughput, cost, frozen, cold, retention, switchover }),
);
const USAGE = `usage, as root: node test/bench/sites/main.ts [--rounds N] [--folder PATH] [--logs FILE] [${[...parts.keys()].join(' ')}]`;

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '6' },
    folder: { type: 'string', default: tmpdir() },
    logs: { type: 'string' },
    inside: { type: 'string' },
  },
});

function startInside(): number {
  using stack = new DisposableStack();
  const prefix = `gantry-${process.pid}`;
  // The signal ends the child, and the namespaces are removed after that.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => undefined);
  makeNamespaces(stack, prefix);
  const command = ['netns', 'exec', prefix, ...process.argv, '--inside', prefix];
  return spawnSync('ip', command, { stdio: 'inherit' }).status ?? 1;
}

async function measure(prefix: string): Promise<void> {
  using scratch = new Scratch();
  const link = new Link(prefix, scratch.path);
  for (const name of positionals.length > 0 ? positionals : parts.keys()) {
    console.log(name);
    await using sites = new Sites(link, values.folder);
    await link.open({ roundTripMs: 50 });
    const { logs } = values;
    if (logs !== undefined) process.on('exit', () => appendFileSync(logs, sites.output));
    try {
      await parts.get(name)?.(sites, Number(values.rounds));
    } catch (error) {
      console.error(...SITES.map((site) => sites.processes[site].stateAndOutput), error);
      process.exitCode = 1;
    }
  }
}

const isValid = positionals.every((name) => parts.has(name)) && /^[1-9]\d?$/.test(values.rounds);
if (!isValid || process.getuid?.() !== 0) {
  console.error(USAGE);
  process.exitCode = 2;
} else if (values.inside === undefined) process.exitCode = startInside();
else await measure(values.inside);
