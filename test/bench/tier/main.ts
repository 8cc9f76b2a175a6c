/** The figures of tiered storage, with real brokers and a real S3 server. ../README.md has the method. */
import { parseArgs } from 'node:util';
import { Scratch } from '../../processes/scratch.ts';
import { startSeaweed } from '../../s3/seaweed.ts';
import { buildLoad } from '../load.ts';
import { growHistory } from './history.ts';
import { catchUp, countRequests } from './reading.ts';
import { MIB, type Rig } from './rig.ts';
import { compareSends } from './sends.ts';

const PARTS: Readonly<Record<string, (rig: Rig) => Promise<void>>> = {
  requests: countRequests,
  'catch-up': catchUp,
  sends: compareSends,
  history: growHistory,
};
const USAGE = `usage: node test/bench/tier/main.ts [${Object.keys(PARTS).join(',')}] [--size MIB] [--rounds N] [--seconds N] [--files 1,10,20] [--set KEY=VALUE] [--folder PATH]
The size is from 16 to 2047, and the numbers of files rise.`;

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    size: { type: 'string', default: '1024' },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '4' },
    files: { type: 'string', default: '1,10,20' },
    set: { type: 'string', multiple: true, default: [] },
    folder: { type: 'string' },
  },
});
const names = positionals[0]?.split(',') ?? Object.keys(PARTS);
const [size, rounds, seconds] = [
  Number(values.size),
  Number(values.rounds),
  Number(values.seconds),
];
const files = values.files.split(',').map(Number);
const isValid =
  names.every((name) => Object.hasOwn(PARTS, name)) &&
  [size - 15, 2048 - size, rounds, seconds].every((one) => Number.isInteger(one) && one > 0) &&
  files.every((count, index) => Number.isInteger(count) && count > (files[index - 1] ?? 0)) &&
  values.set.every((pair) => pair.includes('='));
if (!isValid) {
  console.error(USAGE);
  process.exit(2);
}
const options = Object.fromEntries(values.set.map((pair) => pair.split(/=(.*)/, 2)));

buildLoad(['remoting-load']);
for (const name of names) {
  console.log(name);
  const startMs = performance.now();
  await using stack = new AsyncDisposableStack();
  const { path: folder } = stack.use(new Scratch(values.folder));
  const s3 = stack.use(await startSeaweed(`${folder}/s3`));
  await PARTS[name]?.({ s3, folder, stack, bytes: size * MIB, rounds, seconds, files, options });
  console.log(`  this part took ${((performance.now() - startMs) / 1000).toFixed(0)} s`);
}
