/** The producers that brokers know, and for a topic the hosts that have sent its newest messages. */
import { addressOf, useView } from '../address.ts';
import type { Producers } from '../answers.ts';
import { useApi } from '../api.ts';
import { TextFilter } from '../parts/filters.tsx';
import { Card, Links, PageHeader, Time } from '../parts/layout.tsx';
import { Loaded, Partial } from '../parts/states.tsx';
import { Table } from '../parts/table.tsx';
import { showCount } from '../texts/format.ts';
import { t } from '../texts/language.ts';

export function ProducersPage() {
  return (
    <>
      <PageHeader
        title={t('Producers')}
        hint={t(
          'Brokers know a producer by its heartbeats. Most gRPC producers send none: the page of a topic shows who sends to it.',
        )}
      />
      <ProducerTables />
    </>
  );
}

export function ProducerTables({ topic }: { readonly topic?: string }) {
  const reading = useApi<Producers>(
    addressOf(['producers'], { topic, search: useView().query['search'] }),
    10_000,
  );
  const { gaps = [], senders = [] } = reading.data ?? {};
  return (
    <>
      {topic === undefined && <Partial gaps={gaps} />}
      {senders.length > 0 && <Senders senders={senders} />}
      <Card>
        <div class="toolbar">
          <TextFilter label={t('Filter by name')} />
        </div>
        <Loaded reading={reading}>
          {({ producers, total }) => (
            <>
              <Table
                label={t('Producers')}
                rows={producers}
                keyOf={({ group, clientId }) => group + clientId}
                empty={[t('No producer sends heartbeats')]}
                columns={[
                  { title: t('Producer group'), cell: ({ group }) => group },
                  { title: t('Client id'), cell: ({ clientId }) => clientId },
                  { title: t('Address'), cell: ({ address }) => address },
                  {
                    title: t('Version'),
                    cell: ({ language, version }) => `${language} ${version}`,
                  },
                  {
                    title: t('Broker groups'),
                    cell: (one) => <Links to="brokers" names={one.brokerNames} />,
                  },
                  {
                    title: t('Last heartbeat'),
                    cell: (one) => <Time timestamp={one.lastSeenTimestamp} />,
                  },
                ]}
              />
              {total > producers.length && (
                <div class="card-footer muted">
                  {t('{first}–{last} of {total}', {
                    first: '1',
                    last: showCount(producers.length),
                    total: showCount(total),
                  })}
                </div>
              )}
            </>
          )}
        </Loaded>
      </Card>
    </>
  );
}

function Senders({ senders }: Pick<Producers, 'senders'>) {
  return (
    <Card title={t('Senders of the newest messages')}>
      <Table
        label={t('Senders of the newest messages')}
        rows={senders}
        keyOf={({ host }) => host}
        columns={[
          { title: t('Address'), cell: ({ host }) => host },
          {
            title: t('Newest message'),
            cell: (one) => <Time timestamp={one.lastStoreTimestamp} />,
          },
        ]}
      />
    </Card>
  );
}
