/**
 * Runs the files of a project that have not passed yet, and saves the result of each as soon as it has
 * ended. The command line of vitest would also run files with similar names.
 *
 *     run-files.ts project results-file commit
 */
import { relative } from 'node:path';
import { createVitest, type Reporter } from 'vitest/node';
import { root } from '../../tools/tree.ts';
import { describeCommit } from './commit.ts';
import { addResult, progressOf, readResults } from './results.ts';

const [step = '', resultsFile = '', commit = ''] = process.argv.slice(2);
const pathOf = ({ moduleId }: { moduleId: string }): string => relative(root, moduleId);
const save = (item: string, isPassed: boolean, seconds = 0): void =>
  addResult(resultsFile, { step, item, isPassed, seconds });

const recorder: Reporter = {
  // Vitest's own report comes only at the end, which an interrupted run never reaches.
  onTestCaseResult(test) {
    for (const { message, diff = '' } of test.result().errors ?? []) {
      console.log(`Failed: ${pathOf(test.module)} > ${test.fullName}\n${message}\n${diff}`);
    }
  },
  onTestModuleEnd(module) {
    const seconds = Math.round(module.diagnostic().duration / 100) / 10;
    // After an edit, the result says nothing about the commit.
    if (describeCommit() === commit) save(pathOf(module), module.state() === 'passed', seconds);
  },
};
const options = { root, project: step, watch: false, reporters: ['default', recorder] };
const vitest = await createVitest(options);
await vitest.standalone();
const all = await vitest.globTestSpecifications();
const { open } = progressOf({ name: step, items: all.map(pathOf) }, readResults(resultsFile));
const chosen = all.filter((file) => open.includes(pathOf(file)));
const { unhandledErrors } = await vitest.runTestSpecifications(chosen);
// Such an error may come from any of the files.
if (unhandledErrors.length > 0) for (const file of open) save(file, false);
await vitest.exit();
