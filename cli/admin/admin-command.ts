/** `gantry admin` itself, and those of its commands that `gantry` has too. */

import type { Command } from 'commander';
import { wholeNumber } from './arguments.ts';
import { addCommands, type CommandTable, command, option, word } from './command-table.ts';

const doctor = command({
  doc: 'check a running cluster and list its problems, the worst first',
  options: {
    controller: word(
      '--controller <address>',
      'any of its controllers, as host:port; needed only if no broker answers',
    ),
  },
  run: async (it, options) => (await import('./doctor.ts')).doctor(it, options),
});

const bench = command({
  doc: 'measure a running cluster: send to a temporary topic, and read the messages back',
  options: {
    count: option('--count <count>', 'messages to send; 200000 by default', wholeNumber(1, 1e9)),
    size: option('--size <bytes>', 'of each body; 1024 by default', wholeNumber(1, 4_000_000)),
    inFlight: option(
      '--in-flight <count>',
      'sends under way at most; 256 by default, or fewer large ones',
      wholeNumber(1, 10_000),
    ),
    rate: option(
      '--rate <count>',
      'messages a second; as many as possible by default',
      wholeNumber(1, 10_000_000),
    ),
    cluster: word('--cluster <cluster>', 'needed if there are several'),
    broker: word('-b, --broker <broker>', 'only this broker group'),
  },
  asks: true,
  run: async (it, options, consent) => (await import('./bench.ts')).bench(it, options, consent),
});

export function addAdmin(gantry: Command, others: CommandTable): void {
  const doc = 'look at a running cluster, change it, send and consume';
  addCommands(gantry, { admin: { doc, commands: { doctor, bench, ...others } }, doctor, bench });
}
