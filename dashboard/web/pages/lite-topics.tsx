/** Looks up a lite topic under its parent, and lists the lite topics in which a group is behind. */
import { addressOf, linkTo, useView } from '../address.ts';
import type { Group, LiteTopics } from '../answers.ts';
import { useApi } from '../api.ts';
import { TextFilter } from '../parts/filters.tsx';
import { Card, Link, Time } from '../parts/layout.tsx';
import { Empty, Loaded, Partial } from '../parts/states.tsx';
import { Table } from '../parts/table.tsx';
import { showCount, showDuration, UNKNOWN } from '../texts/format.ts';
import { t } from '../texts/language.ts';

export function LiteTopicLink({ topic, name }: { readonly topic: string; readonly name: string }) {
  return <a href={linkTo(['topics', topic], { tab: 'lite', search: name })}>{name}</a>;
}

export function LiteTopicLookUp({ topic }: { readonly topic: string }) {
  const name = useView().query['search']?.trim() || undefined;
  const reading = useApi<LiteTopics>(addressOf(['topics', topic, 'lite-topics'], { name }), 10_000);
  const { data } = reading;
  return (
    <>
      <Partial gaps={data?.gaps ?? []} />
      <Card title={t('Lite topics: {count}', { count: showCount(data?.count) })}>
        <div class="toolbar">
          <TextFilter label={t('Name of a lite topic')} />
        </div>
        <Loaded reading={reading}>
          {({ places }) =>
            name === undefined ? (
              <Empty title={t('Enter the whole name of a lite topic')} />
            ) : (
              <Places places={places} />
            )
          }
        </Loaded>
      </Card>
    </>
  );
}

function Places({ places }: { readonly places: LiteTopics['places'] }) {
  const isThere = places.some(({ offsetMax, subscribers }) => offsetMax + subscribers.length > 0);
  return (
    <Table
      label={t('Lite topic')}
      rows={isThere ? places : []}
      keyOf={({ brokerName }) => brokerName}
      empty={[t('This lite topic has had no message, or has expired')]}
      columns={[
        { title: t('Broker group'), cell: (one) => <Link to="brokers" name={one.brokerName} /> },
        { title: t('Gets new messages'), cell: ({ isOwner }) => (isOwner ? t('Yes') : t('No')) },
        { title: t('First offset'), kind: 'number', cell: (one) => showCount(one.offsetMin) },
        { title: t('End offset'), kind: 'number', cell: (one) => showCount(one.offsetMax) },
        { title: t('Newest message'), cell: (one) => <Time timestamp={one.lastStoreTimestamp} /> },
        {
          title: t('Subscribers'),
          cell: ({ subscribers }) =>
            subscribers.map(({ clientId, group }) => `${group} (${clientId})`).join(', ') ||
            UNKNOWN,
        },
      ]}
    />
  );
}

export function LiteLags({ group: { lite, timestamp } }: { readonly group: Group }) {
  if (lite === undefined) return null;
  const title = t('Lite topics with the most or the oldest waiting messages');
  return (
    <Card title={title} tools={<Link to="topics" name={lite.parentTopic} />}>
      <Table
        label={title}
        rows={lite.liteTopics}
        rowsAtFirst={16}
        keyOf={({ brokerName, liteTopic }) => `${brokerName} ${liteTopic}`}
        empty={[t('No message waits in its lite topics')]}
        columns={[
          {
            title: t('Lite topic'),
            cell: (one) => <LiteTopicLink topic={lite.parentTopic} name={one.liteTopic} />,
          },
          { title: t('Broker group'), cell: (one) => <Link to="brokers" name={one.brokerName} /> },
          { title: t('Offset'), kind: 'number', cell: (one) => showCount(one.consumerOffset) },
          { title: t('Lag'), kind: 'number', cell: (one) => showCount(one.lag) },
          {
            title: t('Oldest waits for'),
            kind: 'number',
            cell: ({ oldestTimestamp: since }) =>
              showDuration(since === 0 ? null : Math.max(0, timestamp - since)),
          },
        ]}
      />
    </Card>
  );
}
