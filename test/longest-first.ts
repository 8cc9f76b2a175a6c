/** Orders test files so that no long one starts when all others are done. */
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** The slowest files of each project. A new clone has no record of earlier runs. */
const LONGEST: readonly string[] = [
  'test/integration/local-cluster.test.ts',
  'test/java/static-topics.test.ts',
  'test/java/send-receive.gate.test.ts',
  'test/java/replication.test.ts',
  'test/java/mqadmin/mqadmin.test.ts',
  'test/java/takeover.test.ts',
  'test/java/waiting-messages.test.ts',
  'test/java/compare/compare.gate.test.ts',
  'test/java/idempotence.test.ts',
  'test/kubernetes/campaigns/crash-points.test.ts',
  'test/kubernetes/with-api-server/replicated-group.test.ts',
  'test/kubernetes/with-api-server/kubectl-plugin.test.ts',
  'test/kubernetes/with-api-server/cluster-alerts.test.ts',
  // It starts five clusters at once, so it does not start together with other files.
  'test/kubernetes/campaigns/generated-specs.test.ts',
  'test/kubernetes/with-api-server/brokerset-pending.test.ts',
  'test/kubernetes/with-api-server/crd-age.test.ts',
];

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => {
      const index = LONGEST.findIndex((path) => moduleId.endsWith(path));
      return index < 0 ? LONGEST.length : index;
    };
    return (await super.sort(files)).toSorted((left, right) => rank(left) - rank(right));
  }
}
