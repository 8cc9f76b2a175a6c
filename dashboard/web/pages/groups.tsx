/** The list of consumer groups, and the list of groups with dead letters. */
import type { ComponentChildren } from 'preact';
import { ActionButton } from '../actions/dialog.tsx';
import { createGroup } from '../actions/forms.ts';
import { addressOf, linkTo, useView } from '../address.ts';
import type { GroupRow, Page } from '../answers.ts';
import { mayChange, useApi } from '../api.ts';
import { overview } from '../live.ts';
import { Segments, TextFilter } from '../parts/filters.tsx';
import { Badge, Card, Link, Links, PageHeader } from '../parts/layout.tsx';
import { JavaHint, Loaded, Partial } from '../parts/states.tsx';
import { type Column, orderOf, Pager, Table } from '../parts/table.tsx';
import { showCount, showDuration, showRate, UNKNOWN } from '../texts/format.ts';
import { t } from '../texts/language.ts';

/** A group counts as up to date if its oldest waiting message is younger than this. */
const CURRENT_MS = 5000;

export function groupColumns() {
  return {
    name: {
      title: t('Name'),
      sort: 'name',
      cell: ({ group }) => <Link to="groups" name={group} />,
    },
    topics: { title: t('Topics'), cell: ({ topics }) => <Links to="topics" names={topics} /> },
    members: {
      title: t('Members'),
      sort: 'members',
      kind: 'number',
      cell: (row) => <Members row={row} />,
    },
    lag: { title: t('Lag'), sort: 'lag', kind: 'number', cell: ({ lag }) => showCount(lag) },
    lagMs: {
      title: t('Oldest waits for'),
      sort: 'lagMs',
      kind: 'number',
      cell: ({ lag, lagMs }) => showDuration(lag ? lagMs : null),
    },
    trend: { title: t('Trend'), cell: (row) => <Trend row={row} /> },
    rate: {
      title: t('Delivered'),
      sort: 'outPerSecond',
      kind: 'number',
      cell: (row) => showRate(row.outPerSecond),
    },
    deadLetters: {
      title: t('Dead letters'),
      sort: 'deadLetters',
      kind: 'number',
      cell: ({ group, deadLetters: count }) =>
        count ? (
          <a href={linkTo(['groups', group], { tab: 'dead-letters' })}>{showCount(count)}</a>
        ) : (
          showCount(count)
        ),
    },
  } satisfies Record<string, Column<GroupRow>>;
}

function Members({ row: { isEnabled, lag, members } }: { readonly row: GroupRow }) {
  if (!isEnabled) return <Badge tone="warning">{t('Disabled')}</Badge>;
  return members === 0 && lag ? (
    <Badge tone="warning">{t('None')}</Badge>
  ) : (
    <>{showCount(members)}</>
  );
}

export function Trend({ row: { lag, lagMs, lagPerSecond } }: { readonly row: GroupRow }) {
  // The state is unknown, because the group may have more lag on a broker that does not answer.
  if (overview.value?.gaps.length) return <>{UNKNOWN}</>;
  if (lag === 0 || (lagMs !== null && lagMs < CURRENT_MS)) {
    return <Badge tone="ok">{t('Up to date')}</Badge>;
  }
  if (lag === null || lagPerSecond === null) return <>{UNKNOWN}</>;
  if (Math.abs(lagPerSecond) < 0.1) return <Badge>{t('Unchanged')}</Badge>;
  if (lagPerSecond > 0) {
    return <Badge tone="critical">{t('Grows by {rate}', { rate: showRate(lagPerSecond) })}</Badge>;
  }
  return (
    <Badge tone="info">
      {t('Catches up in {time}', { time: showDuration((1000 * lag) / -lagPerSecond) })}
    </Badge>
  );
}

export function ManagedBadge({ managedBy }: { readonly managedBy: string | null }) {
  return managedBy === null ? null : (
    <Badge tone="info">{t('Managed by {object}', { object: managedBy })}</Badge>
  );
}

export function GroupsPage() {
  const { only = 'all' } = useView().query;
  const selections = [
    ['all', t('All')],
    ['behind', t('With lag')],
    ['offline', t('Without members')],
  ] as const;
  return (
    <>
      <PageHeader title={t('Consumer groups')}>
        {mayChange('operator', '') && <ActionButton form={createGroup()} kind="primary" />}
      </PageHeader>
      <GroupList
        only={only}
        sort="lag"
        columns={Object.values(groupColumns())}
        tools={<Segments field="only" label={t('Show')} options={selections} />}
        empty={
          only === 'all'
            ? [t('No consumer groups'), t('Create one, or start a consumer.')]
            : [t('Nothing matches the filter')]
        }
      />
    </>
  );
}

export function DeadLettersPage() {
  const { name, topics, members, deadLetters } = groupColumns();
  const cell = ({ group }: GroupRow) => (
    <a href={linkTo(['groups', group], { tab: 'dead-letters' })}>{group}</a>
  );
  return (
    <>
      <PageHeader
        title={t('Dead letters')}
        hint={t(
          'Messages that a group has given up after its last retry. Choose a group to read and resend them.',
        )}
      />
      <GroupList
        only="deadLetters"
        sort="deadLetters"
        columns={[{ ...name, cell }, topics, members, deadLetters]}
        empty={[t('No group has dead letters')]}
      />
    </>
  );
}

interface ListProps {
  readonly only: string;
  readonly sort: string;
  readonly columns: readonly Column<GroupRow>[];
  readonly tools?: ComponentChildren;
  readonly empty: readonly [string, string?];
}

function GroupList({ only, sort, columns, tools, empty }: ListProps) {
  const { query } = useView();
  const { search, offset } = query;
  const order = orderOf(query, sort);
  const reading = useApi<Page<GroupRow>>(
    addressOf(['groups'], { search, only, offset, ...order }),
    5000,
  );
  return (
    <>
      <Partial gaps={reading.data?.gaps ?? []} />
      <Card>
        <div class="toolbar">
          <TextFilter label={t('Filter by name')} />
          {tools}
        </div>
        <Loaded reading={reading}>
          {({ rows, total }) => (
            <>
              <Table
                label={t('Consumer groups')}
                columns={columns}
                rows={rows}
                order={order}
                keyOf={({ group }) => group}
                empty={search ? [t('Nothing matches the filter')] : empty}
              />
              <Pager offset={Number(offset ?? 0)} total={total} />
            </>
          )}
        </Loaded>
      </Card>
      <JavaHint />
    </>
  );
}
