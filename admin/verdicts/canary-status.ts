/** The state of a group's canary on all masters, with setup warnings. Members are not queried. */
import { requireGroupName } from '../../protocol/mod.ts';
import { askMasters, deadlineAfter, type Gap } from '../brokers/answering-masters.ts';
import { type ClusterSelection, requireBrokers, withMasters } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import { type Finding, findingOf } from '../findings/finding.ts';
import { type Canary, readCanaryOn, sumCanary } from '../groups/canary-state.ts';
import { groupNotFound } from '../groups/configs.ts';
import { canaryWarningsOf } from './canary-rules.ts';
import { type VerdictKind, verdictTexts } from './texts.ts';

const ANSWER_MS = 3000;

export interface CanaryStatus {
  readonly group: string;
  /** Null if the group has no canary, and is not catching up after an earlier canary. */
  readonly canary: Canary | null;
  readonly warnings: readonly Finding<VerdictKind>[];
  /** The broker groups that did not answer. They are missing from all figures. */
  readonly gaps: readonly Gap[];
}

export async function readCanary(
  connection: Connection,
  group: string,
  { cluster }: ClusterSelection = {},
): Promise<CanaryStatus> {
  requireGroupName(group);
  const brokers = await requireBrokers(connection, { cluster });
  using deadline = deadlineAfter(connection.runtime.clock, ANSWER_MS);
  const { answers, gaps } = await askMasters(brokers, deadline.attempt, async (master) => {
    const { config } = await connection.inspector.groups.entry(master.address, group);
    return { master, config, canary: await readCanaryOn(connection, master, group, config) };
  });
  if (gaps.length === 0 && answers.every(({ config }) => config === undefined)) {
    const masters = answers.map(({ master }) => master);
    throw await groupNotFound(withMasters(connection, masters), group, 'show the canary of');
  }
  const canary = sumCanary(answers.map((answer) => answer.canary));
  const warnings = canaryWarningsOf(canary).map(({ kind, facts }) =>
    findingOf(verdictTexts, kind, { type: 'group', name: group }, { ...facts, group }),
  );
  return { group, canary: canary ?? null, warnings, gaps };
}
