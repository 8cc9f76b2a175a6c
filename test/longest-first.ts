/** Orders test files so that no long one starts when all others are done. */
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** The slowest files of each project. A new clone has no record of earlier runs. */
export const LONGEST: readonly string[] = ['test/integration/local-cluster.test.ts'];

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => {
      const index = LONGEST.findIndex((path) => moduleId.endsWith(path));
      return index < 0 ? LONGEST.length : index;
    };
    return (await super.sort(files)).toSorted((left, right) => rank(left) - rank(right));
  }
}
