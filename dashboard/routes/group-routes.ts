/** The routes for consumer groups. */
import { describeMembers, type GroupRow, versionName } from '../../admin/mod.ts';
import { name, oneOf, optional, strict } from '../../admin/shapes/mod.ts';
import * as answers from '../api/answers/clients.ts';
import { groupRow, pageOf } from '../api/answers/cluster.ts';
import { nameOfObject } from '../state/managed.ts';
import { GROUP_COLUMNS } from '../state/snapshot.ts';
import { pageFields, pageQueryOf, visibleGroups } from './lists.ts';
import { type Route, route } from './route.ts';

const SELECTIONS = {
  all: () => true,
  behind: ({ lag }: GroupRow) => (lag ?? 0) > 0,
  offline: ({ members }: GroupRow) => members === 0,
  deadLetters: ({ deadLetters }: GroupRow) => (deadLetters ?? 0) > 0,
};

export const groupRoutes: readonly Route[] = [
  route({
    method: 'GET',
    path: '/groups',
    doc: 'A page of the consumer groups',
    role: 'viewer',
    input: strict({
      ...pageFields(GROUP_COLUMNS),
      only: optional(oneOf('all', 'behind', 'offline', 'deadLetters')),
    }),
    answer: pageOf(groupRow),
    run: ({ collector: { snapshot }, person }, { only = 'all', ...page }) => {
      const { rows, total } = snapshot.groups.page(
        pageQueryOf(page),
        (row) => SELECTIONS[only](row) && person.may('viewer', row.group),
      );
      const { timestamp, gaps } = snapshot.tables;
      return { timestamp, gaps, total, rows: rows.map((row) => snapshot.withTrend(row)) };
    },
  }),
  route({
    method: 'GET',
    path: '/groups/:group',
    doc: 'A group with its members and queues, and the verdicts on why it is behind',
    role: 'viewer',
    input: strict({ group: name }),
    answer: answers.group,
    run: async ({ collector, managed, person, reads, summaries }, { group }) => {
      const found = await reads.read(['group', group], 3000, () => summaries.diagnoseGroup(group));
      return {
        ...found,
        row: visibleGroups(collector.snapshot, person, [group])[0] ?? null,
        managedBy: nameOfObject(managed.find('groups', group)),
        members: found.members.map(({ stacks: _stacks, ...member }) => ({
          ...member,
          version: versionName(member.version),
        })),
      };
    },
  }),
  route({
    method: 'GET',
    path: '/groups/:group/stacks',
    doc: 'What the threads of the members do now; only Java remoting clients tell it',
    role: 'reader',
    input: strict({ group: name }),
    answer: answers.stacks,
    run: async ({ connection, reads }, { group }) => {
      const { members } = await reads.read(['stacks', group], 3000, () =>
        describeMembers(connection, group, { withStacks: true }),
      );
      return {
        members: members.map(({ clientId, queues, stacks }) => {
          return { clientId, hasAnswered: queues !== null, stacks };
        }),
      };
    },
  }),
];
