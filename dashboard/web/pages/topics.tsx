/** The list of topics. */
import { ActionButton } from '../actions/dialog.tsx';
import { createTopic, MESSAGE_TYPES, optionsOf } from '../actions/forms.ts';
import { addressOf, useView } from '../address.ts';
import type { Page, TopicRow } from '../answers.ts';
import { mayChange, useApi } from '../api.ts';
import { Segments, SelectFilter, TextFilter } from '../parts/filters.tsx';
import { Badge, Card, Link, Links, PageHeader } from '../parts/layout.tsx';
import { JavaHint, Loaded, Partial } from '../parts/states.tsx';
import { type Column, orderOf, Pager, Table } from '../parts/table.tsx';
import { showCount, showRate, UNKNOWN } from '../texts/format.ts';
import { t } from '../texts/language.ts';

export function TopicsPage() {
  const { query } = useView();
  const { search, kind, messageType, offset } = query;
  const order = orderOf(query, 'name');
  const reading = useApi<Page<TopicRow>>(
    addressOf(['topics'], { search, kind, messageType, offset, ...order }),
    5000,
  );
  const kinds = [
    ['normal', t('Applications')],
    ['retry', t('Retries')],
    ['dead letter', t('Dead letters')],
    ['system', t('System')],
  ] as const;
  const types = [['', t('All types')] as const, ...optionsOf(MESSAGE_TYPES)];
  const isFiltered = Boolean(search ?? kind ?? messageType);
  return (
    <>
      <PageHeader title={t('Topics')}>
        {mayChange('operator', '') && <ActionButton form={createTopic()} kind="primary" />}
      </PageHeader>
      <Partial gaps={reading.data?.gaps ?? []} />
      <Card>
        <div class="toolbar">
          <TextFilter label={t('Filter by name')} />
          <SelectFilter field="messageType" label={t('Message type')} options={types} />
          <Segments field="kind" label={t('Type')} options={kinds} />
        </div>
        <Loaded reading={reading}>
          {({ rows, total }) => (
            <>
              <Table
                label={t('Topics')}
                columns={topicColumns()}
                rows={rows}
                order={order}
                keyOf={({ topic }) => topic}
                empty={
                  isFiltered
                    ? [t('Nothing matches the filter')]
                    : [t('No topics'), t('Create one, or let a producer send its first message.')]
                }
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

export function TypeBadges({ row }: { readonly row: TopicRow }) {
  return (
    <>
      {row.messageType && <Badge>{row.messageType}</Badge>}{' '}
      {row.isCompacted && <Badge>{t('Compacted')}</Badge>}
    </>
  );
}

/** For a compacted topic, shows an upper bound: the offsets also count replaced messages. */
export function showStored(count: number | null, isCompacted: boolean | undefined): string {
  return isCompacted && count ? `≤ ${showCount(count)}` : showCount(count);
}

function topicColumns(): Column<TopicRow>[] {
  return [
    { title: t('Name'), sort: 'name', cell: ({ topic }) => <Link to="topics" name={topic} /> },
    {
      title: t('Type'),
      cell: (row) => ((row.messageType ?? row.isCompacted) ? <TypeBadges row={row} /> : UNKNOWN),
    },
    { title: t('Queues'), sort: 'queues', kind: 'number', cell: (row) => showCount(row.queues) },
    {
      title: t('Stored messages'),
      sort: 'messages',
      kind: 'number',
      cell: (row) => showStored(row.messages, row.isCompacted),
    },
    {
      title: t('Produced'),
      sort: 'inPerSecond',
      kind: 'number',
      cell: (row) => showRate(row.inPerSecond),
    },
    {
      title: t('Delivered'),
      sort: 'outPerSecond',
      kind: 'number',
      cell: (row) => showRate(row.outPerSecond),
    },
    {
      title: t('Consumer groups'),
      sort: 'groups',
      cell: ({ groups }) => <Links to="groups" names={groups} />,
    },
  ];
}
