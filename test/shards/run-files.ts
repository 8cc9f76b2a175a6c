/**
 * Runs exactly the test files of an `Order`, which is its argument, and saves the result of each file
 * as soon as it has ended. The command line of vitest would also run files with similar names.
 */
import { relative } from 'node:path';
import { createVitest, type Reporter } from 'vitest/node';
import { root } from '../../tools/tree.ts';
import { addResult, type Result } from './results.ts';

export interface Order extends Pick<Result, 'commit' | 'seed' | 'shard'> {
  readonly resultsFile: string;
  readonly files: readonly string[];
}

const { files, resultsFile, ...run } = JSON.parse(process.argv[2] ?? '') as Order;
const save = (item: string, isPassed: boolean, seconds = 0): void =>
  addResult(resultsFile, { ...run, item, isPassed, seconds });

const recorder: Reporter = {
  onTestModuleEnd(module) {
    const seconds = Math.round(module.diagnostic().duration / 100) / 10;
    save(relative(root, module.moduleId), module.state() === 'passed', seconds);
  },
};
const vitest = await createVitest('test', { root, watch: false, reporters: ['default', recorder] });
await vitest.standalone();
const known = await vitest.globTestSpecifications();
const chosen = known.filter(({ moduleId }) => files.includes(relative(root, moduleId)));
for (const file of files) {
  if (chosen.some(({ moduleId }) => relative(root, moduleId) === file)) continue;
  console.error(`Cannot run ${file}: no project of vitest.config.ts has it`);
  save(file, false);
}
const { unhandledErrors } = await vitest.runTestSpecifications(chosen);
// Such an error may come from any of the files.
if (unhandledErrors.length > 0) for (const file of files) save(file, false);
await vitest.exit();
