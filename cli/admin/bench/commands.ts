/** The command that measures a cluster. */
import { wholeNumber } from '../arguments.ts';
import { command, option, word } from '../command-table.ts';

export const benchCommand = command({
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
