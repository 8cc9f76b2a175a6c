/** `make cluster-lives`: many lives in one process, or one with its log. It ends with 1 after a finding. */
import { parseArgs } from 'node:util';
import { parseSeeds } from '../seeds.ts';
import { liveClusterLife } from './life.ts';
import { describeSteps, listFindings } from './verdict.ts';

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '1-100' },
    seconds: { type: 'string', default: 'Infinity' },
    log: { type: 'boolean', default: false },
  },
});
// Most errors are expected ones, and only the log shows a stack.
if (!values.log) Error.stackTraceLimit = 0;
const totals = { lives: 0, messages: 0, findings: 0 };
for (const seed of parseSeeds(values.seeds)) {
  if (process.uptime() > Number(values.seconds)) break;
  const life = await liveClusterLife(seed, values.log ? console.log : undefined);
  const findings = listFindings(life);
  totals.lives++;
  totals.messages += life.history.messages.size;
  if (findings.length === 0) continue;
  totals.findings++;
  process.exitCode = 1;
  console.log(`--seeds ${seed}: ${findings.join('; ')} [${describeSteps(life)}]`);
}
const { system, user } = process.cpuUsage();
const cpu = `${((system + user) / 1e6 / Math.max(1, totals.lives)).toFixed(1)} s of CPU a life`;
console.log(
  `${totals.lives} lives, ${totals.messages} messages, ${totals.findings} findings, ${cpu}`,
);
