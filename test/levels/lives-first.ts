/**
 * The order of test files. Vitest starts with those that took longest, or in a new clone with the
 * largest. The files of the lives are small and take minutes, so they would keep one core busy at the end.
 */
import { join } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { root } from '../../tools/tree.ts';

const FOLDER = join(root, 'test/simulation/');

export class LivesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (moduleId.startsWith(FOLDER) ? 0 : 1);
    return (await super.sort(files)).toSorted((left, right) => rank(left) - rank(right));
  }
}
